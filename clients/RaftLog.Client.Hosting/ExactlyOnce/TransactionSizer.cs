namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>
/// Chooses the output per transaction so that a transaction takes at most a quarter of its timeout. Not thread-safe.
/// </summary>
internal sealed class TransactionSizer(TimeSpan transactionTimeout)
{
    internal const long BytesMax = 4 << 20;

    /// <summary>
    /// A quota allows a burst of about ten seconds before it throttles. With this growth, the transaction that ends the
    /// burst has only a fifth of its bytes.
    /// </summary>
    private const double Growth = 1.25;

    private readonly TimeSpan _target = transactionTimeout / 4;
    private double _bytes = 32 << 10;

    internal long Bytes => (long)_bytes;

    /// <param name="bytes">The size of a committed transaction.</param>
    /// <param name="duration">Its duration, with the throttle time that it has caused.</param>
    internal void OnCommitted(long bytes, TimeSpan duration)
    {
        if (duration > _target)
            Scale(Math.Max(_target / duration, 0.25));
        else if (bytes >= _bytes / 2)
            Scale(Growth);
    }

    /// <summary>A failed transaction may have been too large for its timeout.</summary>
    internal void OnFailed() => Scale(0.5);

    private void Scale(double factor) => _bytes = Math.Clamp(_bytes * factor, 1, BytesMax);
}
