using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary>The progress of a copy.</summary>
/// <param name="Identity">The source, the target and the start position.</param>
/// <param name="Layout">The mapping of the copied records to partitions.</param>
/// <param name="Next">For each source partition, the offset below which everything is in the target.</param>
/// <param name="TargetEnds">For each target partition, an offset that it had reached with the copied records.</param>
/// <param name="LastBatches">For each source partition, the last copied batch that compaction had not changed.</param>
/// <param name="StartedAt">The start of the command that wrote the checkpoint.</param>
/// <param name="Round">The records after the next offsets that may be partly in the target; null for none.</param>
internal sealed record CopyCheckpoint(
    string Identity,
    CopyLayout Layout,
    Dictionary<int, long> Next,
    Dictionary<int, long> TargetEnds,
    Dictionary<int, SourceBatch> LastBatches,
    DateTimeOffset StartedAt,
    PendingRound? Round = null
);

/// <summary>Identifies a batch of the source.</summary>
internal sealed record SourceBatch(long LastOffset, uint Crc)
{
    /// <returns>Null if compaction has changed the batch.</returns>
    internal static SourceBatch? Of(ReadOnlySpan<byte> batch) =>
        new RecordBatchHeader(batch) is { IsRewritten: false } header ? new(header.LastOffset.Value, header.Crc) : null;
}

/// <summary>
/// Records that were about to be written. Their sequence numbers in the target show which of them were.
/// </summary>
/// <param name="Ends">The round's end in each source partition.</param>
/// <param name="Records">The number of records up to those ends.</param>
/// <param name="Layout">The mapping of those records to the target's partitions.</param>
/// <param name="ProducerId">The idempotent producer that writes them.</param>
/// <param name="ProducerEpoch">Its epoch.</param>
/// <param name="Targets">The state of each affected target partition before the round.</param>
internal sealed record PendingRound(
    Dictionary<int, long> Ends,
    long Records,
    CopyLayout Layout,
    long ProducerId,
    short ProducerEpoch,
    Dictionary<int, TargetPosition> Targets
);

/// <summary>The mapping of records to a target's partitions.</summary>
/// <param name="Partitions">The target's partition count.</param>
/// <param name="Partitioner">Maps keys to partitions; null to keep the source's partition.</param>
internal sealed record CopyLayout(int Partitions, PartitionerKind? Partitioner);

/// <summary>The place of a producer's next batch in a target partition.</summary>
/// <param name="Offset">An offset at or before the batch.</param>
/// <param name="Sequence">The batch's base sequence.</param>
internal readonly record struct TargetPosition(long Offset, int Sequence);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(CopyCheckpoint))]
internal sealed partial class CheckpointJson : JsonSerializerContext;

/// <summary>
/// The file that holds a copy's checkpoint. It is locked, so that two commands cannot both continue the copy.
/// </summary>
internal sealed class CheckpointFile : IDisposable
{
    private readonly FileStream _lock;

    private CheckpointFile(string path, FileStream held) => (Path, _lock) = (path, held);

    internal string Path { get; }

    internal static string DefaultPath(CliEnvironment environment, string identity)
    {
        var home = environment.Variable("XDG_STATE_HOME")
            ?? Environment.GetFolderPath(
                Environment.SpecialFolder.LocalApplicationData,
                Environment.SpecialFolderOption.DoNotVerify
            );
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)).AsSpan(0, 12));
        return environment.FullPath(System.IO.Path.Combine(home, "raftlog", "copies", $"{name}.json"));
    }

    /// <exception cref="CliException">Another command has the lock, or the path is not a regular file.</exception>
    /// <exception cref="IOException">The folder is not writable.</exception>
    /// <exception cref="UnauthorizedAccessException">The folder is not writable.</exception>
    internal static CheckpointFile Open(string path)
    {
        RequireRegularFile(path);
        var lockPath = $"{path}.lock";
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(path) ?? path);
        try
        {
            return new(
                path,
                new FileStream(
                    lockPath,
                    FileMode.OpenOrCreate,
                    FileAccess.Write,
                    FileShare.None,
                    bufferSize: 0,
                    FileOptions.DeleteOnClose
                )
            );
        }
        catch (IOException) when (File.Exists(lockPath))
        {
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"The same copy is running already: {lockPath} is locked.",
                "Wait for that command, or stop it."
            );
        }
    }

    /// <returns>Null if the copy has not begun.</returns>
    /// <exception cref="CliException">The file is no checkpoint of this copy.</exception>
    internal static CopyCheckpoint? Read(string path, string identity)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            return null;
        try
        {
            return
                JsonSerializer.Deserialize(File.ReadAllBytes(path), CheckpointJson.Default.CopyCheckpoint)
                    is { } checkpoint
                && checkpoint.Identity == identity
                ? checkpoint
                : throw Unusable("belongs to a copy with another source, target or --from");
        }
        catch (JsonException)
        {
            throw Unusable("is not a checkpoint of 'topic copy'");
        }

        CliException Unusable(string reason) =>
            new(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"{path} {reason}.",
                "Choose another file with --checkpoint, or delete the file to copy everything again."
            );
    }

    /// <summary>Replaces the file atomically, and durably enough to precede the writes that it announces.</summary>
    internal void Write(CopyCheckpoint checkpoint)
    {
        var temporary = $"{Path}.tmp";

        // A synchronous write reports a disk error. On Unix, .NET ignores the error of a separate fsync.
        using (
            var file = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write, options: FileOptions.WriteThrough)
        )
            RandomAccess.Write(
                file,
                JsonSerializer.SerializeToUtf8Bytes(checkpoint, CheckpointJson.Default.CopyCheckpoint),
                0
            );

        File.Move(temporary, Path, overwrite: true);
    }

    internal void Delete() => File.Delete(Path);

    public void Dispose() => _lock.Dispose();

    /// <summary>
    /// A device such as /dev/null looks like an empty file, and a write would replace it. Only a regular file can be
    /// truncated.
    /// </summary>
    private static void RequireRegularFile(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: 0 })
            return;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        try
        {
            RandomAccess.SetLength(file, RandomAccess.GetLength(file));
        }
        catch (Exception e) when (e is IOException or NotSupportedException or ArgumentException)
        {
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"{path} is not a regular file.",
                "Choose another file with --checkpoint."
            );
        }
    }
}
