using RaftLog.Configs;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Recovery;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker metadata recover</c></summary>
internal sealed class MetadataRecover : Verb
{
    private readonly Argument<string> _folder = Values.NameArgument(
        "folder",
        "The data directory of a stopped broker."
    );

    public MetadataRecover()
        : base(
            "recover",
            "Recover the cluster metadata from one data directory after losing a majority of the voters.\n"
                + "Metadata changes that this directory lacks are lost. Run it on one directory only: see docs/operating/lost-majority.md.",
            "raftlog broker metadata recover .raftlog/node-1 --dry-run",
            "raftlog broker metadata recover .raftlog/node-1"
        ) => Add(_folder);

    internal override Task RunAsync(Invocation run)
    {
        var folder = run.CliEnvironment.FullPath(run.Get(_folder));
        var copy = MetadataFolders.Inspect(folder);
        if (!copy.IsUsable)
        {
            throw new CliException(
                copy.State == MetadataCopyState.Empty ? ExitCode.Conflict : ExitCode.Failed,
                $"The metadata cannot be recovered from {folder}.",
                copy.Problem is { } problem ? $"Its metadata log is corrupt: {problem}." : "It holds no metadata.",
                "Use the data directory of another broker."
            );
        }

        var unknown = MetadataFolders.UnknownPartitions(copy, folder);
        var row = MetadataFolders.RowOf(copy);
        row.Add("unknownPartitions", Cell.List(unknown));
        run.Terminal.WriteInfo(Risks(copy, unknown));
        return run.ConfirmAndApplyAsync(
            "MetadataRecovery",
            new PlannedChange(
                $"make broker {copy.Node} the only metadata voter of cluster {copy.ClusterId}, and discard all metadata changes after index {copy.LastIndex} of term {copy.LastTerm}",
                $"Recovered the metadata in {folder}. Start broker {copy.Node} first, then the other brokers: they rejoin automatically.",
                row,
                () =>
                {
                    var term = MetadataFolders.TranslateErrors(folder, () =>
                        MetadataRecovery.Recover(
                            StorageFolders.OpenDataDirectory(folder),
                            folder,
                            TimeProvider.System.GetUtcNow(),
                            RandomSource.System
                        )
                    );
                    row.Add("term", term.Value);
                    return Task.CompletedTask;
                }
            )
        );
    }

    private static IEnumerable<string> Risks(MetadataCopy copy, List<string> unknown)
    {
        var since = copy.LastChange is { } time ? $"after {DisplayFormat.Time(time)}" : $"after index {copy.LastIndex}";
        yield return $"This copy lists {DisplayFormat.Count(copy.Image.TopicsById.Count, "topic")} and {DisplayFormat.Count(copy.Image.Brokers.Count, "broker")}. Its voters are {string.Join(", ", copy.Voters)}.";
        yield return $"Changes {since} are lost: topics, partitions, reassignments, configs, quotas, users and ACLs. Deleted users and ACLs come back. No records are deleted.";
        if (copy.Image.FormatLevel < ClusterFeatures.FormatLevelMin)
            yield return $"The format level rises from {copy.Image.FormatLevel} to {ClusterFeatures.FormatLevelMin}, also if cluster.holdFormatLevel is set. Releases without that level can no longer run this cluster.";
        if (unknown.Count > 0)
            yield return $"These partitions are on this disk but not in its metadata, and will not be served: {string.Join(", ", unknown)}.";
        if (copy.State == MetadataCopyState.Refilling)
            yield return "This copy was still being rebuilt from other replicas, and may be much older than the other brokers' copies.";
        if (copy.State == MetadataCopyState.Superseded)
            yield return "Another directory was recovered before. This recovery replaces that one, and all changes since.";
    }
}
