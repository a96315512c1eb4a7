use proptest::prelude::*;

use super::*;

fn untyped(text: &str) -> Written<'_> {
    Written { text: text.into(), origin: Origin::Untyped }
}

fn judge(cells: &[[Written; 2]]) -> Vec<Verdict> {
    let mut conventions = Conventions::default();
    cells.iter().for_each(|cell| conventions.learn(cell));
    cells.iter().map(|cell| conventions.judge(cell)).collect()
}

/// Judges the cells of a column, each written as `before -> after`.
fn column(cells: &[&str]) -> Vec<Verdict> {
    let cells = cells.iter().map(|cell| <[_; 2]>::from(cell.split_once(" -> ").unwrap()).map(untyped));
    let cells: Vec<_> = cells.collect();
    let verdicts = judge(&cells);
    for ([old, new], verdict) in cells.iter().zip(&verdicts) {
        assert!(*verdict == Verdict::Edited || old.sketch().resembles(new.sketch()), "{old:?} and {new:?}");
    }
    verdicts
}

#[track_caller]
fn assert_each_is(verdict: Verdict, cells: &[&str]) {
    for cell in cells {
        assert_eq!(column(&[cell]), [verdict], "{cell}");
    }
}

#[test]
fn the_same_value_in_another_spelling() {
    assert_each_is(
        Verdict::Respelled,
        &[
            "4.50 -> 4.5",
            "1.500 -> 1.5",
            "7 -> 7.0",
            ".5 -> 0.5",
            "+3 -> 3",
            "-0.0 -> 0",
            " 4.5 -> 4.5",
            "4.50 -> 4,5",
            "4.5 -> 4.50E+00",
            "1000000000000 -> 1E+12",
            "1234.50 -> 1,234.50",
            "1234.5 -> 1.234,50",
            "1234.5 -> 1 234,50",
            "1234 -> 1,234",
            "0.5 -> 50%",
            "-$4.50 -> -4.5 $",
            "true -> TRUE",
            "False -> FALSE",
            "2026-01-25 -> 1/25/2026",
            "2026-01-25 -> 25/01/2026",
            "2026-01-05 -> 05.01.2026",
            "2026-01-05 -> 2026/1/5",
            "2026-01-05 -> 5-Jan-2026",
            "2026-01-05 -> January 5, 2026",
            "2026-03-03 -> 3/3/2026",
            "03/04/2026 -> 3/4/2026",
            "2026-01-25T14:30:00 -> 1/25/2026 2:30 PM",
            "2026-01-25 00:00:00 -> 2026-01-25",
            "00:05:00 -> 12:05 am",
            "2026-01-25T10:00:00.500Z -> 2026-01-25 10:00:00.5+00:00",
        ],
    );
}

#[test]
fn a_loss_is_not_spelling() {
    for (loss, cells) in [
        (Loss::Prefix, &["00501 -> 501", "7 -> 007", "00 -> 0", "+4915112345678 -> 4915112345678"][..]),
        (
            Loss::Digits,
            &[
                "1234567890123456789 -> 1.23457E+18",
                "1234567890123456789 -> 1234567890123450000",
                "9999999999999 -> 1.00E+13",
                "0.30000000000000004 -> 0.3",
            ],
        ),
        (Loss::Currency, &["$4.50 -> 4.5"]),
        (Loss::DecimalMark, &["1.234 -> 1234", "1.234 -> 1,234"]),
        (Loss::DayAndMonth, &["2026-03-04 -> 3/4/2026", "03/04/2026 -> 2026-04-03", "3/4/2026 -> 4/3/2026"]),
        (Loss::Century, &["1926-01-25 -> 1/25/26"]),
        (Loss::TimeOfDay, &["2026-01-25 10:30:45 -> 1/25/2026 10:30", "2026-01-25 10:30 -> 2026-01-25"]),
        (Loss::Zone, &["2026-01-25T10:30:00+02:00 -> 2026-01-25 10:30"]),
    ] {
        assert_each_is(Verdict::Lossy(loss), cells);
    }
}

#[test]
fn anything_else_is_an_edit() {
    assert_each_is(
        Verdict::Edited,
        &[
            "4.50 -> 45.0",
            "4.54 -> 4.5",
            "4.5 -> -4.5",
            "5 -> 5%",
            "$4 -> €4",
            "12E3 -> 1.20E+04",
            "1,23 -> 123",
            "true -> 1",
            "true -> FALSE",
            "tea -> TEA",
            "tea  -> tea",
            "SEPT2 -> 2-Sep",
            "1.2.10 -> 01.02.10",
            "1234567890123 -> 1234567890124",
            "2026-03-04 -> 2026-04-03",
            "1926-01-25 -> 2026-01-25",
            "2026-02-30 -> 2/30/2026",
            "10:30 -> 10:30 PM",
            "2026-01-25 10:30+01:00 -> 2026-01-25 10:30-01:00",
            "2026-01-25 -> 46047",
        ],
    );
}

#[test]
fn the_other_cells_of_a_column_settle_a_doubt_unless_they_disagree() {
    let swapped = Verdict::Lossy(Loss::DayAndMonth);
    let settled = ["2026-01-25 -> 1/25/2026", "2026-03-04 -> 3/4/2026", "2026-03-04 -> 4/3/2026"];
    assert_eq!(column(&settled), [Verdict::Respelled, Verdict::Respelled, swapped]);
    let mixed = ["2026-01-25 -> 1/25/2026", "2026-01-26 -> 26/1/2026", "2026-03-04 -> 3/4/2026"];
    assert_eq!(column(&mixed), [Verdict::Respelled, Verdict::Respelled, swapped]);
    assert_eq!(column(&["4.5 -> 4,5", "1234 -> 1.234", "1.234 -> 1,234"]), [Verdict::Respelled; 3]);
    assert_eq!(column(&["4,5 -> 4.5", "1.500 -> 1.5"])[1], Verdict::Lossy(Loss::DecimalMark));
}

#[test]
fn strings_and_typed_values_have_no_other_spelling_among_themselves() {
    let text = |text: &'static str| Value::Text(text.as_bytes().into());
    for (old, new, verdict) in [
        (text("1.10"), text("1.1"), Verdict::Edited),
        (Value::Float(0.1), Value::Double(0.1), Verdict::Edited),
        (Value::Decimal(7, 0), text("7"), Verdict::Respelled),
        (text("007"), Value::Decimal(7, 0), Verdict::Lossy(Loss::Prefix)),
    ] {
        assert_eq!(judge(&[[&old, &new].map(|value| Written::of(value, true).unwrap())]), [verdict]);
    }
}

proptest! {
    #[test]
    fn a_verdict_does_not_depend_on_the_direction(
        old in "[-+$]?[0-9]{0,20}([-/.,: TEé%Z]{1,2}[0-9]{0,4}){0,5}",
        new in "[-+$]?[0-9]{0,4}([-/.,: ][0-9]{0,4}){0,2}",
    ) {
        untyped(&old).sketch();
        prop_assert_eq!(judge(&[[untyped(&old), untyped(&new)]]), judge(&[[untyped(&new), untyped(&old)]]));
    }
}
