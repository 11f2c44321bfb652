using System.Globalization;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Plans the changes of broker defaults, topics and group configs. The cluster validates each in advance.
/// </summary>
/// <param name="plan">Receives the changes.</param>
/// <param name="skipsAllRejected">
/// True to leave out every rejected config, and not only those of other products.
/// </param>
/// <param name="ct">Cancels the requests.</param>
internal sealed class ConfigPlanner(ResourcePlan plan, AdminClient admin, bool skipsAllRejected, CancellationToken ct)
{
    /// <summary>Valid elsewhere, but rejected by RaftLog. Any other rejection may be a typing error.</summary>
    private static readonly string[] ForeignPrefixes =
    [
        "confluent.",
        "redpanda.",
        "streams.",
        "unclean.leader.election.enable",
        "remote.storage.enable",
    ];

    private delegate Task ConfigCall(Dictionary<string, string?> changes);

    internal required RetentionOrder Order { get; init; }

    internal required PrunedRetention Pruning { get; init; }

    /// <summary>Lists the configs that a plan sets or deletes.</summary>
    internal static IEnumerable<string> NamesOfChanges(
        Dictionary<string, string> wanted,
        Dictionary<string, string> current,
        bool prunes
    ) =>
        wanted
            .Keys.Where(name => !AreEqual(wanted[name], current.GetValueOrDefault(name)))
            .Concat(prunes ? current.Keys.Except(wanted.Keys) : []);

    internal Task PlanDefaultsAsync(Dictionary<string, string> wanted, Dictionary<string, string> current) =>
        PlanConfigsAsync(
            (ResourceKind.BrokerDefaults, null, "all brokers"),
            wanted,
            current,
            changes => admin.Configs.ValidateDefaultsAsync(changes, ct),
            changes => admin.AlterBrokerConfigAsync(broker: null, changes, ct)
        );

    internal async Task PlanGroupsAsync(
        Dictionary<string, Dictionary<string, string>> wanted,
        Dictionary<string, Dictionary<string, string>> current
    )
    {
        foreach (var id in wanted.Keys.Union(current.Keys))
            await PlanConfigsAsync(
                (ResourceKind.Groups, id, $"group {id}"),
                wanted.GetValueOrDefault(id) ?? [],
                current.GetValueOrDefault(id) ?? [],
                changes => admin.Configs.ValidateGroupAsync(id, changes, ct),
                changes => admin.Configs.AlterGroupAsync(id, changes, ct)
            );
    }

    internal async Task PlanTopicsAsync(
        Dictionary<string, TopicDefinition> wanted,
        Dictionary<string, TopicDefinition> current,
        bool isIncomplete
    )
    {
        // The cluster validates each new topic only against the existing topics.
        plan.Errors.AddRange(
            from name in wanted.Keys.Except(current.Keys)
            group name by name.Replace('.', '_') into alike
            where alike.Count() > 1
            select $"topics {Phrases.List(alike)}: Their names collide, because . and _ count as the same character. Rename one."
        );
        foreach (var (name, topic) in wanted)
            await (
                current.TryGetValue(name, out var existing)
                    ? PlanChangeAsync(name, topic, existing)
                    : PlanCreationAsync(name, topic)
            );
        var unlisted = current.Keys.Except(wanted.Keys).ToList();
        if (plan.Prunes && isIncomplete && unlisted.Count > 0)
            plan.Errors.Add(
                $"topics: --prune would delete {Phrases.List(unlisted)}, but the export could not see every topic. Export the file from a healthy cluster as a user with Describe on all topics, or remove {ClusterResources.IncompleteKey} from it."
            );
        foreach (var name in unlisted)
            plan.Add(
                ResourceKind.Topics,
                name,
                ResourceAction.Delete,
                await DescribeDeletionAsync(name, current[name]),
                [],
                () => admin.DeleteTopicAsync(name, ct)
            );
    }

    /// <summary>A dead-letter topic is easily left out of a file, and holds the only copy of each failed job.</summary>
    private async Task<string> DescribeDeletionAsync(string name, TopicDefinition topic)
    {
        if (!plan.Prunes || !AreEqual("true", topic.Configs.GetValueOrDefault(Configs.TopicConfigs.AcceptsDeadLetters)))
            return $"topic {name} with all its records";
        var letters =
            (await admin.ListOffsetsAsync(name, Position.End, ct)).Values.Sum()
            - (await admin.ListOffsetsAsync(name, Position.Earliest, ct)).Values.Sum();
        return $"dead-letter topic {name} with {DisplayFormat.Count(letters, "failed job")}";
    }

    /// <summary>Brokers may return a value in another spelling than it was set in.</summary>
    private static bool AreEqual(string wanted, string? current) =>
        current is not null
        && (
            wanted
                .Split(',', StringSplitOptions.TrimEntries)
                .SequenceEqual(current.Split(',', StringSplitOptions.TrimEntries))
            || (bool.TryParse(wanted, out var flag) && bool.TryParse(current, out var other) && flag == other)
            || (NumberOf(wanted) is { } number && number == NumberOf(current))
        );

    private static decimal? NumberOf(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string SubjectOf(Dictionary<string, string?> changes, string owner, Func<string, string?> current)
    {
        var mayDelete =
            RetentionChange.DefaultsMayDelete(changes.Keys) || new RetentionChange(current, changes).MayDelete;
        return $"{DisplayFormat.Count(changes.Count, "config")} of {owner}{(mayDelete ? ", which may delete records permanently" : "")}";
    }

    private static IEnumerable<Row> RowsOf(Dictionary<string, string?> changes, Dictionary<string, string> current) =>
        changes.Select(each => new Row
        {
            { "config", each.Key },
            { "before", current.GetValueOrDefault(each.Key) },
            { "after", each.Value },
        });

    private async Task PlanCreationAsync(string name, TopicDefinition topic)
    {
        if (
            await FindAcceptedAsync($"topic {name}", topic.Configs, changes =>
                admin.Topics.ValidateAsync(TopicWith(changes), ct)
            )
            is not { } configs
        )
            return;
        var partitions = topic.Partitions is { } count ? $" with {DisplayFormat.Count(count, "partition")}" : "";
        plan.Add(
            ResourceKind.Topics,
            name,
            ResourceAction.Create,
            $"topic {name}{partitions}",
            RowsOf(configs, []),
            () => admin.CreateTopicAsync(TopicWith(configs), ct: ct)
        );

        NewTopic TopicWith(Dictionary<string, string?> changes) =>
            new(name)
            {
                Partitions = topic.Partitions,
                ReplicationFactor = topic.ReplicationFactor,
                Config = changes.ToDictionary(static each => each.Key, static each => each.Value ?? ""),
            };
    }

    private async Task PlanChangeAsync(string name, TopicDefinition wanted, TopicDefinition current)
    {
        if (wanted.ReplicationFactor is { } factor && factor != current.ReplicationFactor)
            plan.Errors.Add(
                $"topic {name}: It has a replication factor of {current.ReplicationFactor}, not {factor}. Change the file, or move the replicas with 'raftlog partition reassign'."
            );
        if (wanted.Partitions < current.Partitions)
            plan.Errors.Add(
                $"topic {name}: It has {current.Partitions} partitions, and cannot shrink to {wanted.Partitions}."
            );
        else if (
            wanted.Partitions is { } total
            && total > current.Partitions
            && await plan.ValidateAsync($"topic {name}", admin.Topics.ValidatePartitionsAsync(name, total, ct))
        )
            plan.Add(
                ResourceKind.Topics,
                name,
                ResourceAction.Change,
                $"topic {name} from {current.Partitions} to {total} partitions, which maps keys to other partitions",
                [],
                () => admin.CreatePartitionsAsync(name, total, ct)
            );
        if (plan.Prunes && await Pruning.FindLossAsync(name, wanted.Configs, current.Configs) is { } loss)
            plan.Errors.Add($"topic {name}: {loss}");
        await PlanConfigsAsync(
            (ResourceKind.Topics, name, $"topic {name}"),
            wanted.Configs,
            current.Configs,
            changes => admin.Configs.ValidateTopicAsync(name, changes, ct),
            changes => admin.Configs.AlterTopicAsync(name, changes, ct)
        );
    }

    /// <summary>Removing a config counts as a deletion, because a default retention may delete records.</summary>
    private async Task PlanConfigsAsync(
        (ResourceKind Kind, string? Name, string Subject) owner,
        Dictionary<string, string> wanted,
        Dictionary<string, string> current,
        ConfigCall validate,
        ConfigCall alter
    )
    {
        var differing = wanted.Where(each => !AreEqual(each.Value, current.GetValueOrDefault(each.Key))).ToDictionary();
        var changes = (differing.Count > 0 ? await FindAcceptedAsync(owner.Subject, differing, validate) : null) ?? [];
        var removed = current.Keys.Except(wanted.Keys).ToDictionary(static name => name, static string? (_) => null);
        var all = changes.Concat(removed).ToDictionary();
        if (plan.Prunes && removed.Count > 0 && await ResourcePlan.FindRejectionAsync(validate(all)) is { } rejection)
            plan.Errors.Add($"{owner.Subject}: Cannot delete {Phrases.List(removed.Keys)}. {rejection}");

        // The state between two requests could delete records, so there is one request wherever possible.
        if (plan.Prunes && changes.Count > 0)
        {
            removed = removed.Where(each => Order.AwaitsDefault(each.Key)).ToDictionary();
            changes = all.Except(removed).ToDictionary();
        }

        if (owner.Kind == ResourceKind.Topics && !Order.IsSafe(changes, plan.Prunes ? removed.Keys : [], current))
            plan.Errors.Add(
                $"{owner.Subject}: Its retention and its cleanup.policy or share.retention.policy would change in different requests, and could delete records in between. Change the topic and the broker defaults in separate runs."
            );
        await AddAsync(ResourceAction.Change, changes, name => current.GetValueOrDefault(name));
        await AddAsync(ResourceAction.Delete, removed, name =>
            changes.GetValueOrDefault(name, current.GetValueOrDefault(name))
        );

        async Task AddAsync(ResourceAction action, Dictionary<string, string?> configs, Func<string, string?> before)
        {
            var discard = owner is (ResourceKind.Groups, { } group, _)
                ? await PendingDeadLetters.DescribeDiscardAsync(admin, group, configs, ct)
                : null;
            if (configs.Count > 0)
                plan.Add(
                    owner.Kind,
                    owner.Name,
                    action,
                    SubjectOf(configs, owner.Subject, before) + discard,
                    RowsOf(configs, current),
                    () => alter(configs)
                );
        }
    }

    /// <summary>Returns the configs without the skipped ones; null if the cluster rejects the rest.</summary>
    private async Task<Dictionary<string, string?>?> FindAcceptedAsync(
        string subject,
        Dictionary<string, string> configs,
        ConfigCall validate
    )
    {
        var accepted = configs.ToDictionary(static each => each.Key, static string? (each) => each.Value);
        var rejection = await ResourcePlan.FindRejectionAsync(validate(accepted));
        if (rejection is not null && await ResourcePlan.FindRejectionAsync(validate([])) is null)
        {
            foreach (
                var (name, value) in configs.Where(each =>
                    skipsAllRejected
                    || Array.Exists(ForeignPrefixes, prefix => each.Key.StartsWith(prefix, StringComparison.Ordinal))
                )
            )
            {
                if (await ResourcePlan.FindRejectionAsync(validate(new() { [name] = value })) is not { } reason)
                    continue;
                accepted.Remove(name);
                plan.Skipped.Add($"{name}={value} of {subject}: {reason}");
            }

            rejection = await ResourcePlan.FindRejectionAsync(validate(accepted));
        }

        if (rejection is not null)
            plan.Errors.Add($"{subject}: {rejection}");
        return rejection is null ? accepted : null;
    }
}
