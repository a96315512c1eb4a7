mod audit_segments;
mod backups;
mod call;
mod call_audit;
mod tokens;
