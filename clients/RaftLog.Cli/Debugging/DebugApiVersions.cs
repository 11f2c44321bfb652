namespace RaftLog.Cli.Debugging;

/// <summary><c>raftlog debug api-versions</c></summary>
internal sealed class DebugApiVersions : Verb
{
    private readonly Option<int?> _broker = Values.Number("--broker", "Query only the broker with this id.", 0);

    public DebugApiVersions()
        : base(
            "api-versions",
            "List the Kafka APIs and versions that the brokers support.\nIf brokers differ, for example during an upgrade, an API has several rows.",
            "raftlog debug api-versions",
            "raftlog debug api-versions --broker 1"
        ) => Add(_broker);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        List<int> brokers = run.Get(_broker) is { } one
            ? [one]
            :
            [
                .. (await admin.DescribeClusterAsync(run.Token))
                    .Brokers.Where(static b => !b.IsFenced)
                    .Select(static b => b.Id),
            ];
        var served = new List<(ApiDescription Api, int Broker)>();
        foreach (var broker in brokers)
            served.AddRange((await admin.DescribeApisAsync(broker, run.Token)).Select(api => (api, broker)));
        var rows = served
            .GroupBy(static pair => pair.Api, static pair => pair.Broker)
            .OrderBy(static api => api.Key.Key)
            .Select(static api => new Row
            {
                { "name", api.Key.Name },
                { "key", api.Key.Key },
                { "versionMin", api.Key.VersionMin },
                { "versionMax", api.Key.VersionMax },
                { "brokers", Cell.List(api) },
            });
        run.Output.List("ApiVersionList", rows, "No brokers are running.");
    }
}
