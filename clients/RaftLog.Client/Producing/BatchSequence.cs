namespace RaftLog.Client.Producing;

/// <summary>The identity by which a broker deduplicates a batch (KIP-98).</summary>
/// <param name="ProducerId">The producer id assigned by the cluster.</param>
/// <param name="Epoch">The producer epoch. A partition that has seen an epoch rejects all lower epochs.</param>
/// <param name="Sequence">
/// The first record's sequence number. Sequences start at 0 in each epoch, have no gaps, and wrap to 0 after 2^31 - 1.
/// </param>
internal readonly record struct BatchSequence(long ProducerId, short Epoch, int Sequence)
{
    internal BatchSequence Plus(int records) =>
        this with
        {
            Sequence = (int)(((long)Sequence + records) & int.MaxValue),
        };
}
