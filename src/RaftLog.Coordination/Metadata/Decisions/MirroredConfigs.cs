using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Selects the configs that a mirrored topic takes from its source.</summary>
internal sealed class MirroredConfigs(MetadataImage image, ConfigLookup lookup)
{
    private readonly ImmutableSortedDictionary<string, string> _defaults = RestoreDecisions.DefaultsOf(lookup, image);

    /// <summary>Returns the changes that make a topic's configs follow the source, and the rejected configs.</summary>
    internal (ImmutableArray<ConfigChange> Changes, ImmutableArray<(SourceConfig, string)> Rejected) Follow(
        ImmutableSortedDictionary<string, string> current,
        SourceTopic source
    )
    {
        var wanted = current.RemoveRange(current.Keys.Where(MirrorImage.FollowsConfig));
        List<(SourceConfig, string)> rejected = [];
        foreach (var config in source.Configs.Where(each => IsCopied(each, source)))
        {
            var reason = TopicConfigRules.Check(
                MetadataImage.NoConfigs.Add(config.Name, config.Value),
                isInternal: false
            ) ?? image.CheckConfigLevels([config.Name]);
            if (reason is null)
                wanted = wanted.SetItem(config.Name, config.Value);
            else
                rejected.Add((config, reason));
        }

        rejected.AddRange(
            from config in source.Configs
            where StopsUploads(config, current)
            select (config, "this cluster's default keeps the topic out of its backup. Set the config on the copy")
        );
        wanted = TieringConfigRules.WithLocalRetentionCapped(wanted);
        var changes =
            from name in current.Keys.Union(wanted.Keys)
            where current.GetValueOrDefault(name) != wanted.GetValueOrDefault(name)
            select new ConfigChange(name, wanted.GetValueOrDefault(name));
        return ([.. changes], [.. rejected]);
    }

    /// <summary>True if the source's topic has opted in to uploads, and the copy has not decided.</summary>
    private bool StopsUploads(SourceConfig config, ImmutableSortedDictionary<string, string> current) =>
        config is { IsOverride: true, Value: "true" }
        && config.Name == TopicConfigs.RemoteStorageEnable
        && image.Backup is not null
        && !current.ContainsKey(config.Name)
        && _defaults.GetValueOrDefault(config.Name) == "false";

    private bool IsCopied(SourceConfig config, SourceTopic source) =>
        config.IsOverride
            ? MirrorImage.FollowsConfig(config.Name)
            : MirrorImage.EssentialConfigs.Contains(config.Name)
                && !MirrorImage.ServesAsWell(config.Name, _defaults.GetValueOrDefault(config.Name), name =>
                    source.Configs.FirstOrDefault(each => each.Name == name).Value
                );
}
