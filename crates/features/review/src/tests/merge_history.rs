mod bases;
mod promotion;
