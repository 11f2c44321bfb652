using System.Collections.Immutable;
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
        foreach (var config in source.Configs.Where(IsCopied))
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

        wanted = TieringConfigRules.WithLocalRetentionCapped(wanted);
        var changes =
            from name in current.Keys.Union(wanted.Keys)
            where current.GetValueOrDefault(name) != wanted.GetValueOrDefault(name)
            select new ConfigChange(name, wanted.GetValueOrDefault(name));
        return ([.. changes], [.. rejected]);
    }

    private bool IsCopied(SourceConfig config) =>
        config.IsOverride
            ? MirrorImage.FollowsConfig(config.Name)
            : MirrorImage.EssentialConfigs.Contains(config.Name)
                && !MirrorImage.ServesAsWell(config.Name, _defaults.GetValueOrDefault(config.Name), config.Value);
}
