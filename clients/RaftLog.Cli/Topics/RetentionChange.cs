using System.Globalization;
using RaftLog.Configs;
using Kafka = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Topics;

/// <summary>Decides, for all commands, whether a change of a topic's configs can delete records.</summary>
/// <param name="current">Returns a config's value before the change, or null if it is not known.</param>
/// <param name="changes">The new values by name. Null restores the default.</param>
internal sealed class RetentionChange(Func<string, string?> current, IReadOnlyDictionary<string, string?> changes)
{
    private static readonly Dictionary<string, Func<RetentionChange, bool>> Rules = new()
    {
        [Kafka.RetentionMs] = static change => !change.IsUnlimited(Kafka.RetentionMs),
        [Kafka.RetentionBytes] = static change => !change.IsUnlimited(Kafka.RetentionBytes),
        [Kafka.CleanupPolicy] = static _ => true,
        [Kafka.MinCompactionLagMs] = static change => change.CompactsEarlier(Kafka.MinCompactionLagMs),
        [Kafka.DeleteRetentionMs] = static change => change.CompactsEarlier(Kafka.DeleteRetentionMs),
        [Kafka.RemoteStorageEnable] = static change => change.DeletesTieredRecords,
        [Kafka.RemoteLogDeleteOnDisable] = static change => change.DeletesTieredRecords,
        [Kafka.ShareRetentionPolicy] = static change => change.StopsWaiting,
    };

    /// <summary>The topic configs that decide which records are kept.</summary>
    internal static IEnumerable<string> Configs => Rules.Keys;

    /// <summary>True if the new values can delete records, whatever the topic contains.</summary>
    internal bool MayDelete => DeletingConfigs.Any();

    /// <summary>True if the topic has a retention limit, which will no longer wait for share groups.</summary>
    internal bool StopsWaiting =>
        Before(Kafka.ShareRetentionPolicy) != Kafka.ShareRetentionDelete
        && After(Kafka.ShareRetentionPolicy) == Kafka.ShareRetentionDelete
        && MayHavePolicy(CleanupPolicy.Delete)
        && !(IsUnlimited(Kafka.RetentionMs) && IsUnlimited(Kafka.RetentionBytes));

    private IEnumerable<string> DeletingConfigs =>
        changes.Keys.Where(name => Rules.TryGetValue(name, out var rule) && rule(this));

    private bool DeletesTieredRecords =>
        WillBeTrue(Kafka.RemoteLogDeleteOnDisable) && !WillBeTrue(Kafka.RemoteStorageEnable);

    /// <summary>Prints a warning for each new limit that cannot have its effect.</summary>
    internal void WarnOfIneffectiveLimits(Invocation run)
    {
        var set = changes.Where(static each => each.Value is not null).Select(static each => each.Key);
        foreach (var warning in new ConfigEffects(After).WarnOf(set))
            run.Terminal.WriteLines($"Warning: {warning}");
    }

    /// <summary>Returns the dynamic broker config that supplies a topic config's default, or null.</summary>
    internal static string? DefaultOf(string name) =>
        Kafka.Registry.Find(name)?.Synonyms is [var first, ..] ? first.BrokerName : null;

    /// <summary>True if a change of these broker defaults can delete records, in any topic.</summary>
    internal static bool DefaultsMayDelete(IEnumerable<string> brokerConfigs) =>
        Configs.IntersectBy(brokerConfigs, DefaultOf).Any();

    /// <summary>
    /// True if the change needs confirmation. Unlike in <see cref="MayDelete"/>, a retention that stops waiting counts
    /// only if the topic has records that it would delete.
    /// </summary>
    internal async Task<bool> NeedsConfirmationAsync(Invocation run, string topic)
    {
        // A confirmed change must not wait for an offline partition.
        var isHarmless =
            DeletingConfigs.SequenceEqual<string>([Kafka.ShareRetentionPolicy])
            && (run.IsDryRun || !run.Get(run.Root.Globals.Yes))
            && !await MayHaveExpiredRecordsAsync(await run.ConnectAdminAsync(), topic, run.Token);
        return MayDelete && !isHarmless;
    }

    /// <summary>True if the new values keep less than the old, and the topic may have records beyond them.</summary>
    internal async Task<bool> DeletesPresentRecordsAsync(AdminClient admin, string topic, CancellationToken ct)
    {
        var added =
            Kafka.ParseCleanupPolicy(After(Kafka.CleanupPolicy))
            & ~Kafka.ParseCleanupPolicy(Before(Kafka.CleanupPolicy));
        if (
            added.HasFlag(CleanupPolicy.Compact)
            || CompactsEarlier(Kafka.MinCompactionLagMs)
            || CompactsEarlier(Kafka.DeleteRetentionMs)
        )
            return await HasRecordsBeforeAsync(admin, topic, Position.End, ct);
        return MayHavePolicy(CleanupPolicy.Delete)
            && (added.HasFlag(CleanupPolicy.Delete) || Lowers(Kafka.RetentionMs) || Lowers(Kafka.RetentionBytes))
            && await MayHaveExpiredRecordsAsync(admin, topic, ct);

        // A negative limit is none.
        bool Lowers(string limit) =>
            NumberOf(After(limit)) is >= 0 and var after
            && NumberOf(Before(limit)) is { } before
            && (before < 0 || before > after);
    }

    private static async Task<bool> HasRecordsBeforeAsync(
        AdminClient admin,
        string topic,
        Position position,
        CancellationToken ct
    )
    {
        try
        {
            var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, ct);
            var kept = await admin.ListOffsetsAsync(topic, position, ct);
            return kept.Any(partition => partition.Value > starts.GetValueOrDefault(partition.Key));
        }
        catch (RaftLogException)
        {
            return true;
        }
    }

    /// <summary>Returns null if a broker config supplies the default, which is then unknown.</summary>
    private static string? FixedDefaultOf(string name) =>
        DefaultOf(name) is null ? Kafka.Registry.Find(name)?.Default : null;

    private static long? NumberOf(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private string? Before(string name) => current(name) ?? FixedDefaultOf(name);

    private string? After(string name) =>
        changes.TryGetValue(name, out var value) ? value?.Trim() ?? FixedDefaultOf(name) : Before(name);

    private bool IsUnlimited(string limit) => NumberOf(After(limit)) < 0;

    private bool WillBeTrue(string name) => bool.TryParse(After(name), out var value) && value;

    private bool MayHavePolicy(CleanupPolicy policy) =>
        After(Kafka.CleanupPolicy) is not { } list || Kafka.ParseCleanupPolicy(list).HasFlag(policy);

    private bool CompactsEarlier(string delay) =>
        MayHavePolicy(CleanupPolicy.Compact) && !(NumberOf(After(delay)) >= NumberOf(Before(delay)));

    /// <summary>Offsets show only the age of records. With a size limit or scheduling, every record counts.</summary>
    private Task<bool> MayHaveExpiredRecordsAsync(AdminClient admin, string topic, CancellationToken ct)
    {
        var firstKept = Position.End;
        if (
            IsUnlimited(Kafka.RetentionBytes)
            && NumberOf(After(Kafka.RetentionMs)) is >= 0 and var retentionMs
            && !WillBeTrue(Kafka.ShareSchedulingEnable)
        )
        {
            var oldestMs = Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - retentionMs);
            firstKept = Position.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(oldestMs));
        }

        return HasRecordsBeforeAsync(admin, topic, firstKept, ct);
    }
}
