//! Spares messages of the rounds that confirm reads.
//!
//! The crate makes each round a heartbeat to all members. It also follows each answer with an empty append while entries
//! are in flight, in case those were lost. A busy leader starts many rounds between two ticks, so only the first round
//! after a tick does all that. Raft tolerates lost messages, so leaving some out breaks no guarantee.

use raft::eraftpb::{Message, MessageType};
use raft::{ProgressState, Raft, StateRole};

use crate::tail::Tail;

/// What the leader has learned since its last tick.
#[derive(Default)]
pub struct ReadRounds {
    first_context: Option<Vec<u8>>,
    /// The first members that answered the first round, up to a majority.
    quickest: Vec<u64>,
    /// The members that have answered any heartbeat.
    answered: Vec<u64>,
}

impl ReadRounds {
    /// The messages from `first` on begin a round. If one of the quickest members fails to answer, the next regular
    /// heartbeat repeats the question to all.
    pub fn on_round(&mut self, raft: &mut Raft<Tail>, context: &[u8], first: usize) {
        if raft.state != StateRole::Leader {
            return;
        }
        self.first_context.get_or_insert_with(|| context.to_vec());
        if self.has_majority(raft) {
            let round = raft.msgs.split_off(first);
            raft.msgs.extend(round.into_iter().filter(|m| self.quickest.contains(&m.to)));
        }
    }

    /// The messages from `first` on are the crate's reaction to a member's answer to a heartbeat.
    pub fn on_answer(&mut self, raft: &mut Raft<Tail>, member: u64, context: &[u8], first: usize) {
        if self.first_context.as_deref() == Some(context)
            && raft.prs().conf().voters().contains(member)
            && !self.quickest.contains(&member)
            && !self.has_majority(raft)
        {
            self.quickest.push(member);
        }
        if !self.answered.contains(&member) {
            self.answered.push(member);
        } else if raft.msgs.get(first).is_some_and(|m| only_checks_for_loss(raft, m)) {
            raft.msgs.remove(first);
        }
    }

    fn has_majority(&self, raft: &Raft<Tail>) -> bool {
        raft.prs().has_quorum(&self.quickest.iter().copied().chain([raft.id]).collect())
    }
}

fn only_checks_for_loss(raft: &Raft<Tail>, m: &Message) -> bool {
    m.get_msg_type() == MessageType::MsgAppend
        && m.entries.is_empty()
        && raft.prs().get(m.to).is_some_and(|p| p.state == ProgressState::Replicate)
}
