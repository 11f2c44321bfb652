using System.Text;

namespace RaftLog.Cli.Tests;

/// <summary>Captures one output stream of a command. Thread-safe.</summary>
internal sealed class Transcript : MemoryStream
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the next write.</summary>
    internal Task Grown => Volatile.Read(ref _grown).Task;

    internal string Text => Encoding.UTF8.GetString(ToArray());

    public override byte[] ToArray()
    {
        lock (_gate)
            return base.ToArray();
    }

    /// <summary>In a MemoryStream subclass, the other write methods all call this overload.</summary>
    public override void Write(byte[] buffer, int offset, int count)
    {
        lock (_gate)
            base.Write(buffer, offset, count);
        Interlocked
            .Exchange(ref _grown, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            .SetResult();
    }

    public override void WriteByte(byte value) => Write([value], 0, 1);

    internal TextWriter Writer() =>
        TextWriter.Synchronized(new StreamWriter(this) { AutoFlush = true, NewLine = "\n" });
}
