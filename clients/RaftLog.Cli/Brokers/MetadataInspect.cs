using RaftLog.Server.Cluster.Recovery;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker metadata inspect</c></summary>
internal sealed class MetadataInspect : Verb
{
    private readonly Argument<string[]> _folders = Values.NamesArgument(
        "folder",
        "The data directories of stopped brokers."
    );

    public MetadataInspect()
        : base(
            "inspect",
            "Compare the cluster metadata in data directories, best first.\nThis command is read-only. The best copy has the highest last term, then the highest last index.",
            "raftlog broker metadata inspect .raftlog/node-1"
        ) => Add(_folders);

    internal override Task RunAsync(Invocation run)
    {
        List<string> folders = [.. run.Get(_folders).Select(run.CliEnvironment.FullPath).Distinct()];
        List<MetadataCopy> copies = [.. MetadataCopy.BestFirst(folders.Select(MetadataFolders.Inspect))];
        if (
            copies.Where(static copy => copy.ClusterId is not null).DistinctBy(static copy => copy.ClusterId).ToList()
            is [var one, var other, ..]
        )
        {
            throw new CliException(
                ExitCode.Conflict,
                "The data directories cannot be compared.",
                $"{one.Location} belongs to cluster {one.ClusterId}, and {other.Location} to cluster {other.ClusterId}.",
                "Specify directories from the same cluster."
            );
        }

        run.Output.List("MetadataCopyList", copies.Select(RowOf), whenEmpty: "No data directory was specified.");
        if (copies is [{ IsUsable: true } best, _, ..])
            run.Terminal.WriteInfo($"The best of these copies is {best.Location}.");
        return Task.CompletedTask;

        Row RowOf(MetadataCopy copy)
        {
            var row = MetadataFolders.RowOf(copy);
            var unknown = copy.IsUsable ? MetadataFolders.UnknownPartitions(copy, folders) : [];
            row.Add(
                "unknownPartitions",
                Cell.List(unknown)
                    .WithText(
                        unknown.Count > 3 && !run.Output.IsWide
                            ? DisplayFormat.Count(unknown.Count, "partition")
                            : Cell.List(unknown).Text
                    )
            );
            return row;
        }
    }
}
