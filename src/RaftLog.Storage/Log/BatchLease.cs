using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>
/// Whole record batches borrowed from memory, in offset order. The bytes stay valid until <see cref="Dispose"/>,
/// whatever the log does meanwhile. May be used again after <see cref="Dispose"/>. Not thread-safe.
/// </summary>
public sealed class BatchLease : IDisposable
{
    private readonly List<ReadOnlyMemory<byte>> _batches = [];
    private readonly List<Payload> _owners = [];

    /// <summary>The batches in wire format, without entry headers. Adjacent batches may share a buffer.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Batches => _batches;

    /// <summary>Sum of the batches' lengths.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>
    /// The size of the buffers that the lease retains. For a disk read, the buffers are larger than the batches.
    /// </summary>
    public long RetainedBytes { get; private set; }

    /// <summary>The base offset of the first batch; meaningless when there is none.</summary>
    public Offset FirstOffset { get; private set; }

    /// <summary>The offset after the last batch (exclusive end); meaningless when there is none.</summary>
    public Offset EndOffset { get; private set; }

    /// <summary>Releases all buffers and clears the batches.</summary>
    public void Dispose()
    {
        foreach (var owner in _owners)
            owner.Release();
        _owners.Clear();
        _batches.Clear();
        TotalBytes = RetainedBytes = 0;
    }

    /// <summary>
    /// Adds a batch and takes a reference to its buffer, <paramref name="owner"/>, which is null for unpooled memory.
    /// </summary>
    internal void Add(ReadOnlyMemory<byte> batch, Payload? owner, Offset baseOffset, Offset endOffset)
    {
        if (owner is not null && (_owners.Count == 0 || !ReferenceEquals(_owners[^1], owner)))
        {
            owner.AddReference();
            _owners.Add(owner);
            RetainedBytes += owner.CapacityBytes;
        }

        if (_batches.Count == 0)
            FirstOffset = baseOffset;
        _batches.Add(batch);
        TotalBytes += batch.Length;
        EndOffset = endOffset;
    }
}
