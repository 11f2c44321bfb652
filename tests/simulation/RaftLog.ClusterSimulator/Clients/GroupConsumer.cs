using RaftLog.ClusterSimulator.Claims;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>The poll loop of a group member. Derived classes process the records and commit the offsets.</summary>
internal abstract class GroupConsumer(GroupMember member, Habits habits, Ledger ledger)
{
    protected GroupMember Member => member;

    protected KafkaClient Client => member.Client;

    protected Ledger Ledger => ledger;

    protected Habits Habits => habits;

    internal async Task RunAsync()
    {
        Client.Software = habits.HasFlag(Habits.NeverRetriesOffsetFetch) ? "librdkafka" : null;
        while (true)
        {
            await PrepareAsync();
            var partitions = await member.JoinAsync();
            Client.World.Count("assignment", $"{Client.Name} [{string.Join(',', partitions)}] in {member.Generation}");
            var assignment = member.KeepAssignmentAsync();

            // The application sees its assignment at its next poll.
            await Client.Time.DelayAsync(Client.World.RandomTime(1, 500));
            while (partitions.Count > 0 && await SeekAsync(partitions, assignment) is { } readers)
                await ReadAsync(readers, assignment);
            await assignment;
        }
    }

    /// <summary>Runs before the committed offsets are fetched.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Returns false to continue from the committed offsets.</summary>
    protected abstract Task<bool> ProcessAsync(List<Record> records, IReadOnlyList<PartitionReader> readers);

    protected virtual Task RevokeAsync(IReadOnlyList<PartitionReader> readers) => Task.CompletedTask;

    private async Task ReadAsync(List<PartitionReader> readers, Task assignment)
    {
        while (!assignment.IsCompleted)
        {
            var polledAt = Client.World.Now;
            List<Record> records =
            [
                .. (await Task.WhenAll(readers.Select(static r => r.PollAsync()))).SelectMany(static r => r),
            ];
            ledger.Records.Read(records, polledAt);
            ledger.Transactions.ReadCommitted(records);
            if (!await ProcessAsync(records, readers))
                return;
        }

        await RevokeAsync(readers);
    }

    /// <summary>Returns readers at the committed offsets, or null once the assignment has ended.</summary>
    private async Task<List<PartitionReader>?> SeekAsync(IReadOnlyList<int> partitions, Task assignment)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = member.Group,
            RequireStable = true,
            Topics = [new() { Name = member.Topic, PartitionIndexes = [.. partitions] }],
        };
        for (; !assignment.IsCompleted; await Client.BackOffAsync())
        {
            await PrepareAsync();
            var sentAt = Client.World.Now;
            var response = await Client.SendAsync<OffsetFetchResponse>(member.Coordinator, request, 7);
            if (
                response.Error() is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
                && habits.HasFlag(Habits.NeverRetriesOffsetFetch)
            )
            {
                Client.World.Count("consumer stalls", Client.Name);
                return null;
            }

            if (response.Error() == ErrorCode.None)
                return response!.Topics[0].Partitions.ConvertAll(row => ReaderAt(row, sentAt));
        }

        return null;
    }

    private PartitionReader ReaderAt(OffsetFetchResponse.Partition row, TimeSpan sentAt)
    {
        var partition = new TopicPartition(member.Topic, row.PartitionIndex);
        ledger.Groups.Fetched(member.Group, partition, row.CommittedOffset, sentAt);

        // An election can lose a group's first commit. For that case, the manual advises auto.offset.reset=earliest.
        var reset = ledger.Losses.WasElected(TopicNames.ConsumerOffsets)
            ? PartitionReader.Earliest
            : PartitionReader.Latest;
        return new PartitionReader(Client, partition, row.CommittedOffset < 0 ? reset : row.CommittedOffset);
    }
}
