using RaftLog.ClusterSimulator.Claims;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>An at-least-once consumer. It commits now and then, and before it gives up its partitions.</summary>
/// <remarks>With a producer, it first writes an output for each record.</remarks>
internal sealed class PlainConsumer(GroupMember member, IdempotentProducer? output, Habits habits, Ledger ledger)
    : GroupConsumer(member, habits, ledger)
{
    private const double CommitChance = 0.3;

    /// <summary>The readers of the previous poll.</summary>
    private IReadOnlyList<PartitionReader> _previous = [];

    protected override async Task<bool> ProcessAsync(List<Record> records, IReadOnlyList<PartitionReader> readers)
    {
        if (Habits.HasFlag(Habits.KeepsPositions) && await TryCommitKeptAsync(readers))
            return false;
        if (output is not null && records.Count > 0)
            await output.WriteOutputsAsync(records);
        Ledger.Groups.Delivered(Member.Group, records);
        await Client.Time.DelayAsync(Client.World.RandomTime(1, 200));
        if (Client.World.Random.Chance(CommitChance))
            await CommitAsync(readers);
        return true;
    }

    protected override Task RevokeAsync(IReadOnlyList<PartitionReader> readers) => CommitAsync(readers);

    private async Task<bool> TryCommitKeptAsync(IReadOnlyList<PartitionReader> readers)
    {
        // A group without an offset has no fence.
        var kept = _previous
            .Where(old =>
                readers.Any(now => now.Partition == old.Partition && now.Start >= 0 && now.Position < old.Position)
            )
            .ToList();
        _previous = kept.Count > 0 ? [] : readers;
        foreach (var reader in kept)
        {
            Client.World.Count("kept position", $"{Client.Name} {reader.Partition} at {reader.Position}");
            var excuse = Ledger.Groups.MaySkip(Member.Group, reader.Partition, reader.Position);
            var error = await CommitAsync([reader]);
            if (error is ErrorCode.OffsetOutOfRange || (error is ErrorCode.None && await IsBeyondEndAsync(reader)))
                excuse.IsWithdrawn = true;
        }

        return kept.Count > 0;
    }

    private async Task<bool> IsBeyondEndAsync(PartitionReader kept)
    {
        var end = new PartitionReader(Client, kept.Partition, PartitionReader.Latest) { ReadsCommitted = false };
        await end.PollAsync();
        return end.Position >= 0 && end.Position < kept.Position;
    }

    private async Task<ErrorCode> CommitAsync(IReadOnlyList<PartitionReader> readers)
    {
        if (Member.HasNoIdentity && !Habits.HasFlag(Habits.CommitsAfterRemoval))
            return ErrorCode.UnknownMemberId;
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
        return response.Error();
    }
}
