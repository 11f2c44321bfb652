namespace RaftLog.Cli.Clusters;

/// <summary>Base class for commands that change one broker's role in the cluster.</summary>
internal abstract class NodeVerb : Verb
{
    private readonly Argument<int> _broker = Values.SingleArgument("broker", "The broker id.", static text =>
        (int)Values.ParseNumber(text, 0, int.MaxValue)
    );

    protected NodeVerb(string name, string description, params string[] examples)
        : base(name, description, examples) => Add(_broker);

    internal sealed override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var snapshot = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
        await RunAsync(run, admin, snapshot, BrokerOf(snapshot, run.Get(_broker)));
    }

    /// <exception cref="CliException">The cluster has no such broker.</exception>
    protected virtual BrokerDescription BrokerOf(ClusterStateSnapshot snapshot, int id) => snapshot.BrokerOf(id);

    protected abstract Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        BrokerDescription broker
    );
}
