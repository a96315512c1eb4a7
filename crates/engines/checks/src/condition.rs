//! A hook's `if`: an expression of `success()`, `failure()`, `true` and `false`.

/// Maximum depth of brackets and negations.
const DEPTH: usize = 32;

/// The values of an expression: while no earlier hook has failed, and after one has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Condition([bool; 2]);

impl Default for Condition {
    fn default() -> Self {
        Self([true, false])
    }
}

impl Condition {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let compact: String = text.split_whitespace().collect();
        let mut parser = Parser(&compact);
        parser.binary(0, 0).filter(|_| parser.0.is_empty()).ok_or_else(|| {
            format!("'if: {text}' is not an expression of success(), failure(), true, false, !, &&, ||, ==, != and brackets")
        })
    }

    pub(crate) fn holds(self, has_failed: bool) -> bool {
        self.0[usize::from(has_failed)]
    }
}

type Operator = (&'static str, fn(bool, bool) -> bool);

/// From the weakest to the strongest.
const OPERATORS: [[Operator; 2]; 3] = [
    [("||", |a, b| a || b), ("or", |a, b| a || b)],
    [("&&", |a, b| a && b), ("and", |a, b| a && b)],
    [("==", |a, b| a == b), ("!=", |a, b| a != b)],
];

struct Parser<'a>(&'a str);

impl Parser<'_> {
    fn eat(&mut self, word: &str) -> bool {
        self.0.strip_prefix(word).map(|rest| self.0 = rest).is_some()
    }

    fn binary(&mut self, level: usize, depth: usize) -> Option<Condition> {
        let Some(operators) = OPERATORS.get(level) else { return self.operand(depth) };
        let mut left = self.binary(level + 1, depth)?;
        while let Some((_, apply)) = operators.iter().find(|(word, _)| self.eat(word)) {
            let right = self.binary(level + 1, depth)?;
            left = Condition([0, 1].map(|case| apply(left.0[case], right.0[case])));
        }
        Some(left)
    }

    fn operand(&mut self, depth: usize) -> Option<Condition> {
        if depth > DEPTH {
            return None;
        }
        if self.eat("!") || self.eat("not") {
            return Some(Condition(self.operand(depth + 1)?.0.map(|value| !value)));
        }
        if self.eat("(") {
            return self.binary(0, depth + 1).filter(|_| self.eat(")"));
        }
        let words = [
            ("success()", [true, false]),
            ("failure()", [false, true]),
            ("true", [true; 2]),
            ("false", [false; 2]),
        ];
        words.into_iter().find(|(word, _)| self.eat(word)).map(|(_, values)| Condition(values))
    }
}
