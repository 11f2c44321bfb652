using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Runs a leader-only request on the Raft core.</summary>
internal sealed class RequestOperation(Func<RaftReplica, ProposeResult> request) : ReplicaOperation
{
    private readonly TaskCompletionSource<ProposeResult> _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    internal Task<ProposeResult> Task => _completion.Task;

    internal override void Execute(RaftReplica replica) => _completion.TrySetResult(request(replica));

    internal override void Abandon(RaftReplica replica) => _completion.TrySetResult(ProposeResult.NotLeader);

    internal override void OnException(RaftReplica replica) => Abandon(replica);
}
