//! Handling of clients' requests (§8).

use maelstrom::{Context, Error, ErrorCode, Handle, NodeId, Result, oneshot};

use super::{
    CLIENT_TIMEOUT, Entry, HEARTBEAT, Raft, Request, Rules, StateMachine, sizes,
    state::{Proposal, Read, Role, not_leader},
};

type AnswerReceiver<S> = oneshot::Receiver<Result<<S as StateMachine>::Answer>>;

impl<S: StateMachine, R: Rules> Raft<S, R> {
    /// Lets the current leader execute a command, and returns its answer. Retries if there is no reply: the request keeps
    /// its id, so it is executed only once. A command of more than 4 MiB is refused with error 12.
    pub async fn run(node: &Handle<Self>, ctx: &Context<Self>, command: S::Command) -> Result<S::Answer> {
        let request = Request { id: ctx.ulid(), command };
        sizes::check_request(&request)?;

        ctx.within(CLIENT_TIMEOUT, async {
            loop {
                match Self::ask_leader(node, ctx, &request).await {
                    Err(error) if is_open(&error) => ctx.sleep(HEARTBEAT).await,
                    answer => return answer,
                }
            }
        })
        .await
    }

    async fn ask_leader(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        request: &Request<S::Command>,
    ) -> Result<S::Answer> {
        let leader = node.with(|raft| raft.leader(ctx)).ok_or_else(not_leader)?;
        if leader == *ctx.id() {
            Self::execute(node, ctx, request.clone()).await
        } else {
            ctx.peer(leader).execute(request.clone()).await
        }
    }

    fn leader(&self, ctx: &Context<Self>) -> Option<NodeId> {
        match &self.state.role {
            Role::Follower { leader } => leader.clone(),
            Role::Candidate { .. } => None,
            Role::Leader(_) => Some(ctx.id().clone()),
        }
    }

    /// Appends a command to the log. Returns the reply when the command is committed and applied.
    pub(super) async fn propose(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        request: Request<S::Command>,
    ) -> Result<S::Answer> {
        if let Some(answer) = node.with(|raft| raft.state.answers.get(&request.id).cloned()) {
            return answer;
        }

        let answer = node.with(|raft| raft.enqueue(ctx, request))?;
        // Another leader has overwritten the entry. But other nodes may still have it, and commit it later.
        answer.await.unwrap_or_else(|_| {
            Err(Error::timeout("the leader was replaced before it committed the command"))
        })
    }

    fn enqueue(&mut self, ctx: &Context<Self>, request: Request<S::Command>) -> Result<AnswerReceiver<S>> {
        let Role::Leader(_) = self.state.role else { return Err(not_leader()) };

        let term = self.state.term;
        let index = self.state.log.append(&ctx.storage(), Entry { term, request: Some(request) })?;
        let (answer, receiver) = oneshot::channel();
        self.state.proposals.insert(index, Proposal { term, answer });

        self.flush(ctx);
        Ok(receiver)
    }

    /// Executes a read-only command without the log (§8). This leader must have applied all entries that were committed
    /// when the command arrived, which it knows after the first entry of its term is committed. And it must still be
    /// the leader: a majority has to confirm that after the command arrived.
    pub(super) async fn read(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        command: S::Command,
    ) -> Result<S::Answer> {
        let answer = node.with(|raft| raft.enqueue_read(ctx, command))?;
        // This node is no longer the leader. The command was not executed, so a retry is safe.
        answer.await.unwrap_or_else(|_| Err(not_leader()))
    }

    fn enqueue_read(&mut self, ctx: &Context<Self>, command: S::Command) -> Result<AnswerReceiver<S>> {
        let Role::Leader(leadership) = &mut self.state.role else { return Err(not_leader()) };

        let (answer, receiver) = oneshot::channel();
        let index = self.state.commit_index.max(leadership.start);
        let came = R::confirms_reads().then(|| ctx.now());
        leadership.reads.push(Read { command, index, came, answer });

        self.flush(ctx);
        Ok(receiver)
    }
}

/// Returns whether the command may be retried: there was no reply, or the other node is not the leader.
fn is_open(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable)
}
