using RaftLog.Admin.Models;
using RaftLog.Cli.Mirrors;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Resources;

/// <summary>
/// Leaves to a mirror what it follows, so that one file fits a primary and its standby. Creating a topic before the
/// mirror does would block its copy, the brokers reject changes to a copy, and a pruned copy is missing at a failover.
/// </summary>
internal sealed class StandbyTopics(Invocation run, ResourcePlan plan)
{
    /// <summary>Returns the topics to apply. They are the file's if the user cannot see any mirror.</summary>
    internal async Task<Dictionary<string, TopicDefinition>> AdjustAsync(
        Dictionary<string, TopicDefinition> wanted,
        Dictionary<string, TopicDefinition> current
    )
    {
        wanted = new(wanted);
        List<string> pruned = plan.Prunes ? [.. current.Keys.Except(wanted.Keys)] : [];
        if (
            (pruned.Count == 0 && wanted.All(each => IsUnchanged(each.Value, current.GetValueOrDefault(each.Key))))
            || await TryListAsync(pruned) is not var (url, mirrors)
        )
            return wanted;
        foreach (var mirror in mirrors.Items.Where(static each => each.State < MirrorCondition.Promoting))
        {
            var copies = mirror
                .Topics.Where(static each => each.State < MirrorCondition.Promoting)
                .Select(static each => each.Name)
                .ToList();
            foreach (var name in copies.Where(each => wanted.ContainsKey(each) && current.ContainsKey(each)))
                wanted[name] = WithOwnConfigs(current[name], wanted[name]);
            foreach (var name in pruned.Intersect(copies))
            {
                wanted[name] = current[name];
                run.Terminal.WriteInfo($"Topic {name} is not pruned, because it is a copy from {mirror.Source}.");
            }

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

    private async Task<(Uri Url, MirrorList Mirrors)?> TryListAsync(List<string> pruned)
    {
        try
        {
            return await AdminApiCall.GetForChangeAsync(run, "mirrors", ApiJson.Default.MirrorList);
        }
        catch (CliException e) when (e.ExitCode == ExitCode.NotAuthorized)
        {
            // The admin API accepts no Kerberos ticket, so even an administrator would delete a standby's copies.
            if (pruned.Count > 0 && (await run.ConnectAsync()).Options.Sasl?.Mechanism == SaslMechanism.Gssapi)
                plan.Errors.Add(
                    $"topics: --prune would delete {Phrases.List(pruned)}, but a Kerberos user cannot check whether a mirror has copied them. Add --sasl-user or --sasl-token-file, or run 'raftlog topic delete'."
                );
            else
                run.Terminal.WriteLines(
                    "Warning: this user cannot list mirrors. On a standby, the plan may delete copies, or create topics that a mirror has to copy."
                );
            return null;
        }
        catch (CliException)
        {
            // Apache Kafka has no admin API.
            return null;
        }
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
