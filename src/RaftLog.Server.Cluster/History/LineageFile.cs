using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.History;

/// <summary>
/// The file <c>metadata.lineage</c>: the lineage that this broker knows to be committed. The handshake needs it before
/// the metadata log is open, and the log does not record its commit index. Thread-safe.
/// </summary>
internal sealed class LineageFile(DataDirectory directory)
{
    internal const string Path = "metadata.lineage";

    private const int BytesMax = 1 << 20;

    private readonly Lock _gate = new();
    private volatile Lineage _current = Read(directory);
    private Task _saving = Task.CompletedTask;

    internal Lineage Current => _current;

    /// <summary>Completes when the changes so far are durable, or their writes have failed.</summary>
    internal Task Saved => Volatile.Read(ref _saving);

    /// <summary>Adopts a committed lineage, unless it is a prefix of the current lineage. Never blocks.</summary>
    internal void Advance(Lineage committed)
    {
        lock (_gate)
        {
            if (!_current.Continues(committed))
                Replace(committed);
        }
    }

    /// <summary>Forgets the lineage, because the metadata log that held it is lost or quarantined.</summary>
    internal void Clear()
    {
        lock (_gate)
            Replace(Lineage.Empty);
    }

    /// <summary>A missing or corrupt file gives an empty lineage, which the metadata log soon replaces.</summary>
    private static Lineage Read(DataDirectory directory)
    {
        try
        {
            return
                directory.TryReadFile(Path, BytesMax) is { } content
                && MetadataRecordCodec.Read(content) is [ExtendLineageRecord record]
                ? record.Added
                : Lineage.Empty;
        }
        catch (Exception e) when (e is MetadataFormatException or DiskException)
        {
            return Lineage.Empty;
        }
    }

    private void Replace(Lineage lineage)
    {
        _current = lineage;
        Volatile.Write(ref _saving, SaveAsync(_saving));
    }

    private async Task SaveAsync(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        var content = new ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(content, [new ExtendLineageRecord(_current)]);
        try
        {
            directory.WriteFileIfChanged(Path, content.WrittenSpan);
        }
        catch (DiskException)
        {
            // Other components report a failing disk. The next registration or restart writes the file again.
        }
    }
}
