namespace RaftLog.Cli.Tests;

/// <summary>A pipe whose reader has gone.</summary>
internal sealed class BrokenPipe : MemoryStream
{
    public override void Write(byte[] buffer, int offset, int count) => throw new IOException("Broken pipe", 32);
}
