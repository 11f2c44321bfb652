using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Inspection;

/// <summary>
/// Inspects a data directory for an operator. Unlike startup recovery, it reads every entry instead of trusting index
/// files and checkpoints. It opens files read-only and takes no lock. Not thread-safe.
/// </summary>
public sealed class DirectoryInspection(IDisk disk)
{
    private readonly (RecoveryCheckpoint? File, Finding[] Findings) _checkpoint = LoadCheckpoint(disk);
    private readonly PayloadPool _pool = new();
    private readonly HashSet<RaftGroupId> _seen = [];
    private readonly WalInspection _wal = new(disk);

    /// <summary>The log folders, sorted, excluding the trash and the quarantine.</summary>
    public IReadOnlyList<string> Logs { get; } =
    [
        .. disk.ListDirectories("")
            .Where(folder =>
                folder is not (DataDirectory.TrashDirectory or DataDirectory.QuarantineDirectory or "lost+found")
            ),
    ];

    /// <summary>Reads one log from its first segment to its last.</summary>
    /// <param name="folder">One of <see cref="Logs"/>.</param>
    /// <param name="visit">
    /// Called for each intact entry; the payload is valid only during the call. Returns false to stop.
    /// </param>
    public LogSummary Inspect(string folder, Func<StoredEntry, ReadOnlySpan<byte>, bool> visit)
    {
        var log = new LogInspection(disk, folder, _pool, _checkpoint.File, visit);
        var summary = log.Run();
        if (log.Group is { } group)
            _seen.Add(group);
        return _wal.Explain(summary);
    }

    /// <summary>
    /// Checks the node's identity file, state journal and WAL, and that every log in the journal was found. Call after
    /// inspecting all logs.
    /// </summary>
    public IReadOnlyList<Finding> CheckNodeFiles() =>
        [.. CheckIdentityAndJournal(), .. _checkpoint.Findings, .. _wal.Findings];

    private static (RecoveryCheckpoint?, Finding[]) LoadCheckpoint(IDisk disk)
    {
        try
        {
            return (RecoveryCheckpoint.Load(disk), []);
        }
        catch (DiskException e)
        {
            return (null, [new Finding(RecoveryCheckpoint.Path, null, e.Message)]);
        }
    }

    private IReadOnlyList<Finding> CheckIdentityAndJournal()
    {
        var path = DataDirectory.MetaPath;
        try
        {
            if (AtomicFile.TryRead(disk, path, NodeMeta.BytesMax) is not { } content)
                return [new Finding(path, null, "the file is missing")];
            if (NodeMeta.TryReadFormat(content) > NodeMeta.CurrentFormat)
                return [new Finding(path, null, "it was written by a later release")];
            if (NodeMeta.TryDecode(content, out var problem) is not { } meta)
                return [new Finding(path, null, problem)];
            if (!meta.IsComplete)
                return
                [
                    new Finding(path, null, "initialization of the directory was interrupted", IsCorruption: false),
                ];
            path = StateJournal.Path;
            var lost = JournalRecovery
                .Run(disk, path, meta.NodeUuid)
                .States.Where(state => IsExpected(state.Value) && !_seen.Contains(state.Key));
            return
            [
                .. lost.Select(static state => new Finding(
                    StateJournal.Path,
                    null,
                    $"the log of group {state.Key} had entries, but all of its segments are missing"
                )),
            ];
        }
        catch (Exception e) when (e is StateJournalCorruptException or DiskException)
        {
            return [new Finding(path, null, e.Message)];
        }

        static bool IsExpected(JournaledReplica replica) =>
            (replica.Flags & (ReplicaFlags.HasLog | ReplicaFlags.Refilling)) == ReplicaFlags.HasLog;
    }
}
