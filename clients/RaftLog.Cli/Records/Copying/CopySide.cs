using System.Globalization;

namespace RaftLog.Cli.Records.Copying;

/// <summary>The source or the target of a copy.</summary>
internal sealed record CopySide(RaftLogClient Client, TopicDescription Topic)
{
    internal string Name => Topic.Name;

    /// <returns>Null if the user lacks DescribeConfigs.</returns>
    internal async Task<IReadOnlyDictionary<string, ConfigValue>?> DescribeConfigsAsync(CancellationToken ct)
    {
        try
        {
            return await Client.Admin.DescribeTopicConfigAsync(Name, ct);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.TopicAuthorizationFailed)
        {
            return null;
        }
    }

    /// <summary>Cluster ids can be configured, so only the topic id tells two such clusters apart.</summary>
    internal string Identity => $"{Client.ClusterId}/{Topic.Name}/{Topic.Id.ToKafkaString()}";

    /// <summary>Returns the time for which tombstones stay; null unless the topic is known to be compacted.</summary>
    internal async Task<TimeSpan?> FindDeleteRetentionAsync(CancellationToken ct) =>
        await DescribeConfigsAsync(ct) is { } configs
        && Configs
            .TopicConfigs.ParseCleanupPolicy(configs.GetValueOrDefault(Configs.TopicConfigs.CleanupPolicy).Value)
            .HasFlag(Configs.CleanupPolicy.Compact)
        && long.TryParse(
            configs.GetValueOrDefault(Configs.TopicConfigs.DeleteRetentionMs).Value,
            CultureInfo.InvariantCulture,
            out var ms
        )
        && ms < (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalMilliseconds
            ? TimeSpan.FromMilliseconds(ms)
            : null;
}
