use super::*;

fn request(name: u32, action: &Action, keys: impl IntoIterator<Item = usize>) -> Request<u32> {
    let steps = keys
        .into_iter()
        .map(|key| Step { action: action.clone(), ..Step::hold(&key.to_string().into()) })
        .collect();
    Request { owner: 1, began: Timestamp::default(), has_held: false, steps, reply: name }
}

fn batches(requests: impl IntoIterator<Item = Request<u32>>) -> Vec<Vec<u32>> {
    let mut queue: VecDeque<_> = requests.into_iter().collect();
    let next = || Some(take(&mut queue)).filter(|batch| !batch.is_empty());
    std::iter::from_fn(next).map(|batch| batch.iter().map(|request| request.reply).collect()).collect()
}

#[test]
fn requests_with_a_key_in_common_keep_their_order_in_separate_batches() {
    let requests = [
        request(0, &Action::Delete, [1]),
        request(1, &Action::Hold, [1, 2]),
        request(2, &Action::Lock, [2]),
        request(3, &Action::Delete, [3]),
    ];
    assert_eq!(batches(requests), [vec![0, 3], vec![1], vec![2]]);
}

#[test]
fn a_large_request_goes_alone() {
    let large = Action::Put(vec![0; BYTES].into());
    let requests = [
        request(0, &Action::Lock, [0]),
        request(1, &Action::Lock, 10..10 + KEYS),
        request(2, &Action::Lock, [1]),
        request(3, &large, [2]),
        request(4, &Action::Lock, [3]),
    ];
    assert_eq!(batches(requests), [[0], [1], [2], [3], [4]]);
    assert_eq!(batches((0..=MEMBERS).map(|key| request(0, &Action::Lock, [key]))).len(), 2);
}

#[test]
fn a_portion_is_bounded_by_keys_and_bytes_and_is_never_empty() {
    let length =
        |value: usize, keys| portion(&request(0, &Action::Put(vec![0; value].into()), 0..keys).steps).len();
    assert_eq!(
        [length(1, 10), length(1, KEYS + 1), length(BYTES / 3, 5), length(BYTES, 2)],
        [10, KEYS, 2, 1]
    );
}
