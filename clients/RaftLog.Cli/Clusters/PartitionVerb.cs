using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Clusters;

/// <summary>Base class for commands that change the placement of one partition.</summary>
internal abstract class PartitionVerb : Verb
{
    private readonly Argument<TopicPartition> _partition = Values.SingleArgument(
        "partition",
        "The partition, such as orders-0 or orders/0.",
        Values.ParsePartition
    );

    protected PartitionVerb(string name, string description, params string[] examples)
        : base(name, description, examples) => Add(_partition, NameKind.Topic);

    internal sealed override async Task RunAsync(Invocation run)
    {
        var (admin, name) = (await run.ConnectAdminAsync(), run.Get(_partition));
        var state = await Partitions.DescribeAsync(admin, name, run.Token);
        var snapshot = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
        snapshot.RequireController();
        await RunAsync(run, admin, snapshot, name, state);
    }

    protected abstract Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        TopicPartition name,
        PartitionDescription state
    );
}
