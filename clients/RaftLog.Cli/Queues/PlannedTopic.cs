using RaftLog.Cli.Topics;
using RaftLog.Configs;
using TopicConfigs = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Queues;

/// <summary>A topic that may not exist yet, and configs for it that the cluster has validated.</summary>
internal sealed class PlannedTopic
{
    private readonly AdminClient _admin;
    private readonly CancellationToken _ct;
    private readonly Dictionary<string, string> _changes = [];
    private IReadOnlyDictionary<string, ConfigValue> _current = new Dictionary<string, ConfigValue>();

    private PlannedTopic(AdminClient admin, string name, CancellationToken ct) =>
        (_admin, Name, _ct) = (admin, name, ct);

    internal string Name { get; }

    internal bool Exists { get; private set; }

    internal CleanupPolicy CleanupPolicy => TopicConfigs.ParseCleanupPolicy(this[TopicConfigs.CleanupPolicy]);

    private NewTopic NewTopic => new(Name) { Config = _changes };

    private Dictionary<string, string?> Changes =>
        _changes.ToDictionary(static c => c.Key, static string? (c) => c.Value);

    /// <summary>Returns a config's planned value, or null if the cluster does not report it.</summary>
    internal string? this[string config] =>
        _changes.GetValueOrDefault(config) ?? _current.GetValueOrDefault(config).Value;

    /// <exception cref="RaftLogException">The topic neither exists nor can be created.</exception>
    internal static async Task<PlannedTopic> ReadAsync(AdminClient admin, string name, CancellationToken ct)
    {
        var topic = new PlannedTopic(admin, name, ct);
        try
        {
            (topic._current, topic.Exists) = (await admin.DescribeTopicConfigAsync(name, ct), true);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnknownTopicOrPartition)
        {
            try
            {
                var defaults = await admin.Topics.ValidateAsync(topic.NewTopic, ct);
                topic._current = defaults.ToDictionary(
                    static c => c.Key,
                    static c => new ConfigValue { Value = c.Value }
                );
            }
            catch (RaftLogException race) when (race.ErrorCode == ErrorCode.TopicAlreadyExists)
            {
                // The controller knows a new topic before the other brokers.
                await admin.DescribeTopicAsync(name, ct);
                return await ReadAsync(admin, name, ct);
            }
        }

        return topic;
    }

    internal bool IsOverridden(string config) => _current.GetValueOrDefault(config).IsOverridden;

    /// <summary>Plans a config's value, and changes nothing yet.</summary>
    /// <exception cref="RaftLogException">The cluster would refuse the value.</exception>
    internal async Task SetAsync(string config, string value)
    {
        if (IsOverridden(config) && this[config] == value)
            return;
        await (
            Exists
                ? _admin.Configs.ValidateTopicAsync(Name, new Dictionary<string, string?> { [config] = value }, _ct)
                : _admin.Topics.ValidateAsync(new(Name) { Config = { [config] = value } }, _ct)
        );
        _changes[config] = value;
    }

    /// <summary>Returns true if the planned configs need confirmation, because they can delete records.</summary>
    internal Task<bool> NeedsConfirmationAsync(Invocation run) =>
        Exists
            ? new RetentionChange(name => _current.GetValueOrDefault(name).Value, Changes).NeedsConfirmationAsync(
                run,
                Name
            )
            : Task.FromResult(false);

    internal Task ApplyAsync()
    {
        if (!Exists)
            return _admin.CreateTopicAsync(NewTopic, ifNotExists: true, _ct);
        return _changes.Count > 0 ? _admin.AlterTopicConfigAsync(Name, Changes, _ct) : Task.CompletedTask;
    }
}
