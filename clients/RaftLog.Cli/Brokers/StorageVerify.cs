using RaftLog.Storage.Inspection;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker storage verify</c></summary>
internal sealed class StorageVerify : Verb
{
    private readonly Argument<string> _folder = Values.NameArgument(
        "folder",
        "The data directory of a stopped broker."
    );

    public StorageVerify()
        : base(
            "verify",
            "Verify the checksums of all logs in a data directory.\nThis command is read-only. It exits with code 1 if it finds corruption. Crash leftovers that the broker repairs at startup are not errors.",
            "raftlog broker storage verify .raftlog/node-1"
        ) => Add(_folder);

    internal override Task RunAsync(Invocation run)
    {
        var folder = run.CliEnvironment.FullPath(run.Get(_folder));
        var directory = new DirectoryInspection(StorageFolders.OpenDataDirectory(folder));
        if (StorageFolders.IsInUse(folder))
            throw new CliException(
                ExitCode.Conflict,
                $"{folder} cannot be verified now.",
                "A broker is running in this directory. Its concurrent writes and deletions would be reported as corruption.",
                "Stop the broker first, or verify a copy."
            );

        var logs = new List<LogSummary>();
        foreach (var name in directory.Logs)
        {
            logs.Add(directory.Inspect(name, visit: (_, _) =>
                {
                    run.Token.ThrowIfCancellationRequested();
                    run.Terminal.Progress(() =>
                        $"{logs.Count} of {DisplayFormat.Count(directory.Logs.Count, "log")} read"
                    );
                    return true;
                }));
        }

        List<Finding> findings = [.. directory.CheckNodeFiles(), .. logs.SelectMany(static log => log.Findings)];
        var corruptCount = findings.Count(static finding => finding.IsCorruption);
        run.Output.Item(
            "StorageVerification",
            new Row
            {
                { "folder", folder },
                { "state", corruptCount == 0 ? "sound" : "damaged" },
                { "entries", logs.Sum(static log => log.Entries) },
                { "sizeBytes", Cell.Bytes(logs.Sum(static log => log.Bytes)) },
                { "logCount", logs.Count },
                { "logs", Cell.Table(logs.Select(RowOf)), ColumnVisibility.Wide },
                { "findings", Cell.Table(findings.Select(RowOf)) },
            }
        );
        return corruptCount == 0 ? Task.CompletedTask : throw StorageFolders.CorruptionError(folder, findings);
    }

    private static Row RowOf(LogSummary log) =>
        new()
        {
            { "folder", log.Folder },
            { "segments", log.Segments },
            { "entries", log.Entries },
            { "sizeBytes", Cell.Bytes(log.Bytes) },
            { "state", log.Findings.Any(static finding => finding.IsCorruption) ? "damaged" : "sound" },
        };

    private static Row RowOf(Finding finding) =>
        new()
        {
            { "kind", finding.IsCorruption ? "damage" : "leftover" },
            { "file", finding.Path },
            { "position", finding.Position },
            { "problem", finding.Problem },
        };
}
