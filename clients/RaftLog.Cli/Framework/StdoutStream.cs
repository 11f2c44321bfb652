namespace RaftLog.Cli;

/// <summary>
/// Reports a failed write to stdout as <see cref="StdoutException"/>, because .NET uses exception types that also
/// indicate bugs. A broken pipe is passed on unchanged.
/// </summary>
internal sealed class StdoutStream(Stream inner) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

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

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static bool IsFailure(Exception exception) =>
        StreamErrors.IsWriteFailure(exception) && !Printer.IsBrokenPipe(exception);
}

/// <summary>A write to stdout failed, for example because the disk is full.</summary>
internal sealed class StdoutException(Exception cause) : IOException(cause.Message, cause);
