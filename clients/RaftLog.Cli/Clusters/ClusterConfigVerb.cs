using RaftLog.Admin.Status;
using RaftLog.Cli.Status;

namespace RaftLog.Cli.Clusters;

/// <summary>Base class of the <c>cluster config</c> verbs, which work on the configs of running brokers.</summary>
internal abstract class ClusterConfigVerb : Verb
{
    private readonly Option<int?> _broker = Values.Number(
        "--broker",
        "The id of one broker. Default: the whole cluster.",
        0
    );

    protected ClusterConfigVerb(string name, string description, params string[] examples)
        : base(name, description, examples) => Add(_broker);

    protected int? BrokerOf(Invocation run) => run.Get(_broker);

    /// <summary>Reads the configs of the selected broker, or of every running broker, by config name.</summary>
    protected async Task<ILookup<string, (int Broker, ConfigValue Config)>> DescribeAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var brokers = BrokerOf(run) is { } one ? [one] : await FindRunningBrokersAsync(run, admin);
        var described = await Task.WhenAll(
            brokers.Select(async id =>
                (await admin.DescribeBrokerConfigAsync(id, run.Token)).Select(config => (id, config))
            )
        );
        return described
            .SelectMany(static configs => configs)
            .ToLookup(static each => each.config.Key, static each => (each.id, each.config.Value));
    }

    protected static CliException UnknownConfigError(string name, IEnumerable<string> known) =>
        new(
            ExitCode.NotFound,
            $"The brokers have no config {name}.",
            (known.FirstOrDefault(each => each == $"log.{name}") ?? Spelling.Closest(name, known)) is { } near
                ? $"Did you mean {near}?"
                : "Broker configs have Kafka's names, not the keys of broker.yaml.",
            "raftlog cluster config get --all"
        );

    /// <summary>Uses the live status, because a dead broker is not fenced while there is no controller.</summary>
    private static async Task<IEnumerable<int>> FindRunningBrokersAsync(Invocation run, AdminClient admin)
    {
        var status = await LiveStatus.ReadAsync(admin, new StatusQuery(Brokers: true), run.Token);
        status.WarnIfStale(run);
        return (await admin.DescribeClusterAsync(run.Token))
            .Brokers.Where(broker => !(status.FindBroker(broker.Id)?.IsDown ?? broker.IsFenced))
            .Select(static broker => broker.Id)
            .Order();
    }
}
