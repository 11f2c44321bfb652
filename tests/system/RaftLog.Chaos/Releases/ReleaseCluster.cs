using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Releases;

/// <summary>Broker processes of a release, with the settings that <see cref="SampleData"/> needs.</summary>
internal sealed class ReleaseCluster : IDisposable
{
    private readonly string _broker;
    private readonly int _formatLevel;
    private readonly List<int> _registryPorts;
    private string? _mirrorSourceServers;

    internal ReleaseCluster(string broker, int formatLevel, int brokers)
    {
        (_broker, _formatLevel) = (broker, formatLevel);
        Processes = new ChaosCluster([broker], brokers, "groups.offsets.topic.num.partitions=2")
        {
            BypassesMesh = true,
        };
        _registryPorts = FreePorts.Take(brokers);

        File.WriteAllText(EmptyConfig, "");
        for (var index = 0; index < brokers; index++)
            Processes.SetCommand(index, CommandOf(broker));

        Processes.OwnSettings = index =>
        {
            List<string> settings = [];
            if (formatLevel >= FormatLevel.Transactions)
                settings.AddRange("security.authorizer=observe", "transactions.transaction.state.log.num.partitions=2");
            if (formatLevel >= FormatLevel.Tiering)
            {
                settings.AddRange(
                    $"tiering.url=file://{Path.Combine(Processes.Work, "bucket")}",
                    $"schemaRegistry.port={_registryPorts[index]}",
                    "storage.walSize=256KiB",
                    "topicDefaults.log.retention.check.interval.ms=1000"
                );
            }

            if (_mirrorSourceServers is { } servers)
            {
                settings.AddRange(
                    $"mirrorSources.0.name={SampleData.MirrorSource}",
                    $"mirrorSources.0.bootstrapServers={servers}"
                );
            }

            return settings;
        };
    }

    internal ChaosCluster Processes { get; }

    /// <summary>The working directory's broker.yaml has keys that an earlier release does not know.</summary>
    private string EmptyConfig => Path.Combine(Processes.Work, "empty.yaml");

    internal string[] CommandOf(string broker, params string[] arguments) =>
        [broker, "--config", EmptyConfig, .. arguments];

    /// <summary>Starts the brokers, and writes the sample data. A mirror's source runs only during this call.</summary>
    internal async Task StartWithSampleDataAsync()
    {
        using var source = _formatLevel >= FormatLevel.Mirrors ? new ReleaseCluster(_broker, _formatLevel, 1) : null;
        _mirrorSourceServers = source?.Processes.Bootstrap;
        await Processes.StartAllAsync();
        await using var access = Connect();
        var data = new SampleData(access, _formatLevel, (short)Processes.Count);
        await data.WriteAsync();
        if (source is null)
            return;
        await source.Processes.StartAllAsync();
        await using var sourceAccess = source.Connect();
        await data.MirrorAsync(sourceAccess);
    }

    internal ClusterAccess Connect() =>
        new(Processes.Bootstrap, Processes.AdminOf(0), _registryPorts[0], TimeProvider.System);

    public void Dispose() => Processes.Dispose();
}
