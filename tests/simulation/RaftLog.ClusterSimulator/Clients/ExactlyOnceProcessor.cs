using RaftLog.ClusterSimulator.Claims;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>Writes one output for each input, in a transaction with the offsets. It aborts some of them.</summary>
internal sealed class ExactlyOnceProcessor(GroupMember member, TransactionalProducer producer, Ledger ledger)
    : GroupConsumer(member, Habits.None, ledger)
{
    private const double AbortChance = 0.1;

    private int _attempts;

    protected override Task PrepareAsync() => producer.InitAsync();

    protected override async Task<bool> ProcessAsync(List<Record> records, IReadOnlyList<PartitionReader> readers)
    {
        if (records.Count == 0)
            return true;

        // The work precedes the transaction, so the coordinator often has none open.
        await Client.Time.DelayAsync(Client.World.RandomTime(1, 600));

        // The broker does not check an offset commit that has no member id, so a zombie must not send one.
        if (Member.HasNoIdentity)
            return false;
        Ledger.Groups.Delivered(Member.Group, records);
        var attempt = _attempts++;
        var outputs = records.ToLookup(
            static input => new TopicPartition(Topics.Results, input.Partition.Partition),
            input => Outputs.Of(input, Client, attempt)
        );
        var identity = Member.Identity;
        var commits = !Client.World.Random.Chance(AbortChance);
        return await producer.RunAsync(outputs, commits, () => producer.SendOffsetsAsync(Member, identity, readers));
    }
}
