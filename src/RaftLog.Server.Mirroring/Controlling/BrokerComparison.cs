using System.Globalization;
using RaftLog.Configs;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Finds the APIs, limits and names that clients have at the source, and would lose in this cluster.</summary>
internal sealed class BrokerComparison(SourceCluster source, MirrorServices services)
{
    private const string TimestampAfterMaxMs = "log.message.timestamp.after.max.ms";

    /// <summary>The broker configs for which a lower value rejects clients, or expires their state earlier.</summary>
    private static readonly string[] Limits =
    [
        BrokerConfigs.OffsetsRetentionMinutes,
        BrokerConfigs.TransactionMaxTimeoutMs,
        BrokerConfigs.TransactionalIdExpirationMs,
        BrokerConfigs.GroupMaxSessionTimeoutMs,
        BrokerConfigs.OffsetMetadataMaxBytes,
        "message.max.bytes",
        TimestampAfterMaxMs,
    ];

    /// <summary>The configs that decide how later topics are created, and what clients may do.</summary>
    private static readonly string[] Defaults =
    [
        .. MirrorImage.EssentialConfigs.Except([TopicConfigs.MaxMessageBytes, TopicConfigs.MessageTimestampAfterMaxMs]), // in Limits
        BrokerConfigs.NumPartitions,
        BrokerConfigs.AutoCreateTopicsEnable,
        BrokerConfigs.DeleteTopicEnable,
        BrokerConfigs.GroupMinSessionTimeoutMs,
    ];

    private static readonly string[] PrincipalRules =
    [
        "sasl.kerberos.principal.to.local.rules",
        "ssl.principal.mapping.rules",
    ];

    /// <summary>Names the configs, also a listener's, that map clients to other users than the default does.</summary>
    internal static IEnumerable<string> FindPrincipalRules(IEnumerable<KeyValuePair<string, string?>> configs) =>
        from config in configs
        where PrincipalRules.Any(name => config.Key.EndsWith(name, StringComparison.Ordinal))
        where config.Value is not (null or "DEFAULT")
        select $"{config.Key}={config.Value}";

    /// <summary>
    /// Names each API that is missing here, and each range of old versions. Clients negotiate newer ones away.
    /// </summary>
    internal static IEnumerable<string> FindMissingApis(
        IEnumerable<ApiVersionsResponse.ApiVersion> source,
        IEnumerable<ApiVersionsResponse.ApiVersion> own
    ) =>
        from api in source
        let key = (ApiKey)api.ApiKey
        let lowest = own.FirstOrDefault(each => each.ApiKey == api.ApiKey)?.MinVersion
        where !IsBetweenBrokers(key) && (lowest is null || lowest > api.MinVersion)
        orderby key
        let name = Enum.IsDefined(key) ? $"{key}" : $"API {api.ApiKey}"
        select lowest is null ? name : $"{name} before v{lowest}";

    /// <summary>
    /// Lists the source's configs that differ here, except for a retention that is longer here. A mirrored topic
    /// inherits the source's defaults, which hides the difference.
    /// </summary>
    internal static IEnumerable<string> FindOtherDefaults(Func<string, string?> source, Func<string, string?> own)
    {
        foreach (var name in Defaults)
        {
            var (theirs, ours) = (DefaultOf(name, source), DefaultOf(name, own));
            var isHarmless = name.StartsWith("retention.", StringComparison.Ordinal)
                ? LimitOf(ours) >= LimitOf(theirs)
                : MirrorImage.ServesAsWell(name, ours, each => DefaultOf(each, source));
            if (theirs is not null && !isHarmless)
                yield return $"{name}={theirs}";
        }

        static long LimitOf(string? text) => NumberOf(text) is >= 0 and var limit ? limit : long.MaxValue;
    }

    /// <exception cref="SourceException">The source cannot be read.</exception>
    internal async Task<List<MirrorProblem>> RunAsync(SourceMetadata metadata, CancellationToken ct)
    {
        List<MirrorProblem> problems = [];
        if (FindMissingApis(await source.ReadApisAsync(ct), services.Apis).ToList() is [_, ..] missing)
            problems.Add(Problems.MissingApis.For(missing));
        try
        {
            var configs = await source.ReadBrokerConfigsAsync(metadata.AnyBroker, ct);
            if (FindPrincipalRules(configs).ToList() is [_, ..] rules)
                problems.Add(Problems.PrincipalRules.For(rules));
            if (FindOtherDefaults(configs.GetValueOrDefault, OwnValueOf).ToList() is [_, ..] defaults)
                problems.Add(Problems.OtherDefaults.For(defaults));

            // Kafka before 3.6 has one limit for past and future timestamps.
            configs.TryAdd(TimestampAfterMaxMs, configs.GetValueOrDefault("log.message.timestamp.difference.max.ms"));
            problems.AddRange(
                from name in Limits
                let theirs = NumberOf(configs.GetValueOrDefault(name))
                let ours = NumberOf(OwnValueOf(name))
                where ours < theirs
                select Problems.LowerLimit(name, theirs ?? 0, ours ?? 0)
            );
        }
        catch (SourceException e)
        {
            problems.Add(Problems.LimitsUnknown(e.Message));
        }

        return problems;
    }

    /// <summary>A topic config's default is the first of its broker configs that has a value.</summary>
    private static string? DefaultOf(string name, Func<string, string?> brokerValueOf) =>
        (
            from synonym in TopicConfigs.Registry.Find(name)?.Synonyms ?? [new(name)]
            let value = brokerValueOf(synonym.BrokerName)
            where value is not null
            select NumberOf(value) is > 0 and var number ? $"{number * synonym.Multiplier}" : value
        ).FirstOrDefault();

    private static long? NumberOf(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static bool IsBetweenBrokers(ApiKey key) =>
        key
            is (>= ApiKey.LeaderAndIsr and <= ApiKey.ControlledShutdown)
                or (>= ApiKey.Vote and <= ApiKey.EndQuorumEpoch)
                or (>= ApiKey.UpdateRaftVoter and <= ApiKey.ReadShareGroupStateSummary)
                or ApiKey.AlterPartition
                or ApiKey.Envelope
                or ApiKey.FetchSnapshot
                or ApiKey.BrokerRegistration
                or ApiKey.BrokerHeartbeat
                or ApiKey.AllocateProducerIds
                or ApiKey.ControllerRegistration
                or ApiKey.AssignReplicasToDirs;

    private string? OwnValueOf(string name) => services.Cluster.Configs.BrokerValue(services.Cluster.Image, name);
}
