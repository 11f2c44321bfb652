namespace RaftLog.Replication.Partitions.Remote;

/// <summary>Adds batches to the end of a downloaded log. Must be deterministic, because each replica runs it.</summary>
public interface IRestoreAmendment
{
    /// <summary>Receives each committed batch, in order.</summary>
    void Observe(ReadOnlySpan<byte> batch);

    /// <summary>Returns the batches to append. Their offsets and leader epochs are set later.</summary>
    IEnumerable<byte[]> BuildBatches();
}
