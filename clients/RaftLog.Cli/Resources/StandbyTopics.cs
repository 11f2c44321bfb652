using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Cli.Mirrors;
using RaftLog.Cli.Status;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Leaves to a mirror what it follows, so that one file fits a primary and its standby. Creating a topic before the
/// mirror does would block its copy, the brokers reject changes to a copy, and a pruned copy is missing at a failover.
/// </summary>
internal sealed class StandbyTopics(Invocation run, ResourcePlan plan)
{
    /// <summary>Returns the topics to apply. They are the file's if the cluster has no mirror.</summary>
    internal async Task<Dictionary<string, TopicDefinition>> AdjustAsync(
        Dictionary<string, TopicDefinition> wanted,
        Dictionary<string, TopicDefinition> current
    )
    {
        wanted = new(wanted);
        List<string> pruned = plan.Prunes ? [.. current.Keys.Except(wanted.Keys)] : [];
        if (pruned.Count == 0 && wanted.All(each => IsUnchanged(each.Value, current.GetValueOrDefault(each.Key))))
            return wanted;
        if (await TryListAsync() is not var (url, mirrors))
        {
            Keep(await FindCopiesAsync(), "a mirror");
            return wanted;
        }

        foreach (var mirror in mirrors.Items.Where(static each => each.State < MirrorCondition.Promoting))
        {
            var copies = mirror
                .Topics.Where(static each => each.State < MirrorCondition.Promoting)
                .Select(static each => each.Name)
                .ToList();
            Keep(copies, mirror.Source);
            var selection = new MirrorImage(mirror.Source, mirror.ClusterId)
            {
                Topics = [.. mirror.Settings.Topics ?? []],
                ExcludedTopics = [.. mirror.Settings.ExcludedTopics ?? []],
            };
            var selected = wanted.Keys.Except(current.Keys).Where(selection.Selects).ToList();
            foreach (
                var name in selected.Count == 0 ? [] : await FindAtSourceAsync(new(run, url, mirror.Source), selected)
            )
            {
                wanted.Remove(name);
                run.Terminal.WriteInfo($"Topic {name} is left to the mirror of {mirror.Source}.");
            }
        }

        return wanted;

        void Keep(IReadOnlyList<string> copies, string source)
        {
            foreach (var name in copies.Where(each => wanted.ContainsKey(each) && current.ContainsKey(each)))
                wanted[name] = WithOwnConfigs(current[name], wanted[name]);
            foreach (var name in pruned.Intersect(copies))
            {
                wanted[name] = current[name];
                run.Terminal.WriteInfo($"Topic {name} is not pruned, because it is a copy from {source}.");
            }
        }
    }

    private static bool IsUnchanged(TopicDefinition wanted, TopicDefinition? current) =>
        current is not null
        && (wanted.Partitions ?? current.Partitions) == current.Partitions
        && (wanted.ReplicationFactor ?? current.ReplicationFactor) == current.ReplicationFactor
        && wanted.Configs.ToHashSet().SetEquals(current.Configs);

    private static TopicDefinition WithOwnConfigs(TopicDefinition copy, TopicDefinition wanted) =>
        copy with
        {
            Configs = copy
                .Configs.Where(static each => MirrorImage.FollowsConfig(each.Key))
                .Concat(wanted.Configs.Where(static each => !MirrorImage.FollowsConfig(each.Key)))
                .ToDictionary(),
        };

    /// <summary>Null for Apache Kafka, and if the admin API is unreachable or rejects this user.</summary>
    private async Task<(Uri Url, MirrorList Mirrors)?> TryListAsync()
    {
        try
        {
            return await AdminApiCall.GetForChangeAsync(run, "mirrors", ApiJson.Default.MirrorList);
        }
        catch (CliException)
        {
            return null;
        }
    }

    /// <summary>Uses Kafka's protocol, which shows the existing copies, but not those that are still to come.</summary>
    private async Task<IReadOnlyList<string>> FindCopiesAsync()
    {
        var status = await LiveStatus.ReadAsync(await run.ConnectAdminAsync(), new StatusQuery(), run.Token);
        if (status is { MirroredTopics: [_, ..] })
            run.Terminal.WriteLines(
                "Warning: this cluster has a mirror, which cannot be read without the admin API. The plan may create topics that the mirror has to copy. Check --admin-url, and that the user has a password or token and Alter on the cluster."
            );
        return status?.MirroredTopics ?? [];
    }

    private async Task<IEnumerable<string>> FindAtSourceAsync(MirrorApi api, List<string> names)
    {
        var check = await api.PostAsync("start", new MirrorStart(DryRun: true), ApiJson.Default.MirrorStart);

        // A problem of the whole source names no resource.
        if (
            check.Topics.Count == 0
            && check.Problems.FirstOrDefault(static each =>
                each is { Severity: Severity.Error, Resources.Count: 0, Code: not "noMatch" }
            )
                is { } outage
        )
            plan.Errors.Add(
                $"topics {Phrases.List(names)}: The mirror of {api.Source} may have to copy them, but cannot read its source. {outage.Message} Apply later, or leave them out with --ignore."
            );
        return names.Intersect(check.Topics);
    }
}
