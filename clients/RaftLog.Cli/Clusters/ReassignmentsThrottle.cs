using System.Globalization;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster reassignments throttle</c></summary>
internal sealed class ReassignmentsThrottle : Verb
{
    private const string Config = "leader.replication.throttled.rate";

    private readonly Argument<long> _rate = Values.SingleArgument(
        "rate",
        "Bytes per second that each broker sends to new replicas, such as 200MiB; or default.",
        Parse
    );

    public ReassignmentsThrottle()
        : base(
            "throttle",
            "Set the cluster-wide replication throttle for reassignments.\nClears per-broker overrides on running brokers. Apache Kafka applies the throttle only to topics that have leader.replication.throttled.replicas.",
            "raftlog cluster reassignments throttle 200MiB",
            "raftlog cluster reassignments throttle default"
        ) => Add(_rate);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        long? rate = run.Get(_rate) is > 0 and var given ? given : null;
        var brokers = (await admin.DescribeClusterAsync(run.Token)).Brokers;
        var words = rate is { } bytes ? $"{DisplayFormat.Bytes(bytes)}/s" : "its default";
        await run.ApplyAsync(
            "MoveThrottle",
            new PlannedChange(
                $"set the reassignment throttle to {words}",
                $"The reassignment throttle is {words}.",
                new Row { { "perSecondBytes", Cell.Bytes(rate) } },
                async () =>
                {
                    await admin.AlterBrokerConfigAsync(
                        null,
                        new Dictionary<string, string?> { [Config] = rate?.ToString(CultureInfo.InvariantCulture) },
                        run.Token
                    );

                    // A per-broker throttle would override the cluster-wide default. kafka-reassign-partitions sets
                    // such throttles.
                    foreach (var broker in brokers.Where(static broker => !broker.IsFenced))
                        await admin.AlterBrokerConfigAsync(
                            broker.Id,
                            new Dictionary<string, string?> { [Config] = null },
                            run.Token
                        );
                }
            )
        );
    }

    /// <returns>The throttle rate, or 0 to use the default rate.</returns>
    private static long Parse(string text)
    {
        if (text == "default")
            return 0;
        return Values.ParseSize(text) is > 0 and var rate ? rate : throw new FormatException("above zero");
    }
}
