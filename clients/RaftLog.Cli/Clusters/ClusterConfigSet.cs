using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster config set</c></summary>
internal sealed class ClusterConfigSet : ClusterConfigChange
{
    private readonly Argument<KeyValuePair<string, string>[]> _configs = Values.ListArgument(
        "name=value",
        "A dynamic Kafka broker config. Durations and sizes may have units: log.retention.ms=7d.",
        TopicConfigs.Parse
    );

    public ClusterConfigSet()
        : base(
            "set",
            "Set broker configs without a restart.\nThe values are stored in the cluster, and take precedence over the configuration file.",
            "raftlog cluster config set log.cleaner.backoff.ms=30s",
            "raftlog cluster config set max.connections=5000 --broker 2"
        ) => Add(_configs);

    protected override Dictionary<string, string?> ChangesOf(Invocation run) =>
        TopicConfigs.ToChanges(run, run.Get(_configs));
}
