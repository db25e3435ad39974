//! Tests of the queues of waiters. They are outside of the folders that the workbench copies.

use std::{cell::Cell, rc::Rc};

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

use super::gossiper::waiters::queues::{Cancellable, Queues};

#[derive(Clone)]
struct Waiter {
    number: usize,
    kind: usize,
    is_cancelled: Rc<Cell<bool>>,
    /// How often any waiter was looked at.
    looks: Rc<Cell<usize>>,
}

impl Waiter {
    fn new(number: usize, kind: usize, looks: &Rc<Cell<usize>>) -> Self {
        Self { number, kind, is_cancelled: Rc::default(), looks: Rc::clone(looks) }
    }

    /// Returns `Some` if the waiter is ready. For each kind, `reached` has the number of the first waiter that is not ready.
    fn outcome(&self, reached: &[usize]) -> Option<()> {
        self.looks.update(|looks| looks + 1);
        (self.number < reached[self.kind]).then_some(())
    }
}

impl Cancellable for Waiter {
    fn is_cancelled(&self) -> bool {
        self.looks.update(|looks| looks + 1);
        self.is_cancelled.get()
    }
}

fn live_numbers<'w>(waiters: impl IntoIterator<Item = &'w Waiter>) -> Vec<usize> {
    waiters.into_iter().filter(|waiter| !waiter.is_cancelled.get()).map(|waiter| waiter.number).collect()
}

#[test]
fn the_work_for_waiters_is_linear() {
    for count in [1 << 8, 1 << 15] {
        let (mut queues, looks) = (Queues::default(), Rc::default());

        for number in 0..count {
            queues.push(0, Waiter::new(number, 0, &looks));
            assert_eq!(queues.take_ready(|waiter| waiter.outcome(&[0])).len(), 0);
        }
        assert_eq!(queues.take_ready(|waiter| waiter.outcome(&[count])).len(), count);

        // Both ends in each step, each waiter when it is woken, and sweeps of 1, 2, 4, … waiters.
        assert_eq!(looks.get(), 2 * count + count + (count - 1));
    }
}

#[test]
fn cancelled_waiters_between_live_ones_do_not_pile_up() {
    let (mut queues, looks) = (Queues::default(), Rc::default());
    queues.push(0, Waiter::new(0, 0, &looks));
    let mut previous = Rc::new(Cell::new(false));

    for number in 1..1_000 {
        let waiter = Waiter::new(number, 0, &looks);
        let is_cancelled = Rc::clone(&waiter.is_cancelled);

        queues.push(0, waiter);
        previous.set(true);
        previous = is_cancelled;
    }
    assert_eq!(queues.take_ready(|_| Some(())).len(), 4);
}

#[test]
fn the_queues_behave_like_one_list_that_is_searched_in_each_step() {
    for seed in 0..50 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut queues, looks) = (Queues::default(), Rc::default());
        let mut list = Vec::<Waiter>::new();
        let mut reached = [0; 3];

        for number in 0..300 {
            let kind = random.random_range(0..reached.len());
            match random.random_range(0..10) {
                // A peer that restarts has less than before.
                0 => reached[kind] = random.random_range(0..=number),
                1..4 if !list.is_empty() => list[random.random_range(0..list.len())].is_cancelled.set(true),
                _ => {
                    let waiter = Waiter::new(number, kind, &looks);
                    queues.push(kind, waiter.clone());
                    list.push(waiter);
                }
            }

            let woken = queues.take_ready(|waiter| waiter.outcome(&reached));
            let expected: Vec<_> = list.extract_if(.., |waiter| waiter.outcome(&reached).is_some()).collect();
            let waiting = live_numbers(&list);

            assert_eq!(
                live_numbers(woken.iter().map(|(waiter, ())| waiter)),
                live_numbers(&expected),
                "{seed}"
            );
            assert_eq!(
                queues.last_of_each().map(|waiter| waiter.number).max(),
                waiting.last().copied(),
                "{seed}"
            );
            assert_eq!(
                queues.in_effect().iter().map(|waiter| waiter.number).collect::<Vec<_>>(),
                waiting,
                "{seed}"
            );
        }
    }
}
