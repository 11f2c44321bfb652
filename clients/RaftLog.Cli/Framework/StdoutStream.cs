namespace RaftLog.Cli;

/// <summary>
/// Reports a failed write to stdout as <see cref="StdoutException"/>, because .NET uses exception types that also
/// indicate bugs. A broken pipe is passed on unchanged.
/// </summary>
internal sealed class StdoutStream(Stream inner) : WriteOnlyStream
{
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            inner.Write(buffer);
        }
        catch (Exception e) when (IsFailure(e))
        {
            throw new StdoutException(e);
        }
    }

    public override void Flush()
    {
        try
        {
            inner.Flush();
        }
        catch (Exception e) when (IsFailure(e))
        {
            throw new StdoutException(e);
        }
    }

    private static bool IsFailure(Exception exception) =>
        StreamErrors.IsWriteFailure(exception) && !Printer.IsBrokenPipe(exception);
}

/// <summary>A write to stdout failed, for example because the disk is full.</summary>
internal sealed class StdoutException(Exception cause) : IOException(cause.Message, cause);
