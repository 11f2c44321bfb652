using RaftLog.ClusterSimulator.Claims;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>An at-least-once consumer. It commits now and then, and before it gives up its partitions.</summary>
/// <remarks>With a producer, it first writes an output for each record.</remarks>
internal sealed class PlainConsumer(GroupMember member, IdempotentProducer? output, Habits habits, Ledger ledger)
    : GroupConsumer(member, habits, ledger)
{
    private const double CommitChance = 0.3;

    protected override async Task<bool> ProcessAsync(List<Record> records, IReadOnlyList<PartitionReader> readers)
    {
        if (output is not null && records.Count > 0)
            await output.WriteOutputsAsync(records);
        Ledger.Groups.Delivered(Member.Group, records);
        await Client.Time.DelayAsync(Client.World.RandomTime(1, 200));
        if (Client.World.Random.Chance(CommitChance))
            await CommitAsync(readers);
        return true;
    }

    protected override Task RevokeAsync(IReadOnlyList<PartitionReader> readers) => CommitAsync(readers);

    private async Task CommitAsync(IReadOnlyList<PartitionReader> readers)
    {
        if (Member.HasNoIdentity && !Habits.HasFlag(Habits.CommitsAfterRemoval))
            return;
        var offsets = readers.Select(static reader => new OffsetCommitRequest.Partition
        {
            PartitionIndex = reader.Partition.Partition,
            CommittedOffset = reader.Position,
        });
        var request = new OffsetCommitRequest
        {
            GroupId = Member.Group,
            GenerationIdOrMemberEpoch = Member.Generation,
            MemberId = Member.Id,
            Topics = [new() { Name = Member.Topic, Partitions = [.. offsets] }],
        };
        var commits = readers.Select(r => Ledger.Groups.Committing(Member.Group, r.Partition, r.Position)).ToList();
        var response = await Client.SendAsync<OffsetCommitResponse>(Member.Coordinator, request, 9);
        if (response.Error() == ErrorCode.None)
            commits.ForEach(commit => commit.AcknowledgedAt = Client.World.Now);
    }
}
