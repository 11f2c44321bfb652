using RaftLog.Primitives;

namespace RaftLog.Server.Launcher;

/// <summary>
/// A best-effort output stream. If a write fails, for example because the disk is full or the terminal is closed, its
/// data is dropped. Later writes are still attempted.
/// </summary>
/// <param name="inner">The destination. Only one thread may write at a time.</param>
internal sealed class BestEffortStream(Stream inner) : WriteOnlyStream
{
    private long _failures;
    private string _reason = "";

    /// <summary>
    /// Called on the first successful write after failures, with the failure count and the last error message.
    /// </summary>
    internal Action<long, string>? Restored { get; set; }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            // The failed line may have been partially written.
            if (_failures > 0)
                inner.Write("\n"u8);
            inner.Write(buffer);
        }
        catch (Exception e) when (StreamErrors.IsWriteFailure(e))
        {
            _failures++;
            _reason = e.Message;
            return;
        }

        if (_failures == 0)
            return;
        var failures = _failures;
        _failures = 0;
        Restored?.Invoke(failures, _reason);
    }

    public override void Flush()
    {
        // Nothing is buffered here.
    }
}
