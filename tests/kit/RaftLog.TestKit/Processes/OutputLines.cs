using System.Threading.Channels;

namespace RaftLog.TestKit.Processes;

/// <summary>The stdout or stderr of a <see cref="ChildProcess"/>.</summary>
/// <param name="handler">Receives each line. Without a handler, lines are kept until they are read.</param>
internal sealed class OutputLines(Action<string>? handler)
{
    private const int TailLinesMax = 40;

    private readonly Channel<string> _unread = Channel.CreateUnbounded<string>();
    private readonly Queue<string> _tail = [];

    /// <summary>The last lines, newest last, including lines that were read or handled.</summary>
    internal string[] Tail
    {
        get
        {
            lock (_tail)
                return [.. _tail];
        }
    }

    /// <summary>Returns the next line, or null at the end of the stream.</summary>
    internal async Task<string?> ReadLineAsync(CancellationToken cancel = default) =>
        await _unread.Reader.WaitToReadAsync(cancel).ConfigureAwait(false) && _unread.Reader.TryRead(out var line)
            ? line
            : null;

    /// <summary>Returns the unread lines, once the stream has ended.</summary>
    internal ValueTask<List<string>> ReadToEndAsync(CancellationToken cancel = default) =>
        _unread.Reader.ReadAllAsync(cancel).ToListAsync(cancel);

    /// <summary>Adds a line; null ends the stream.</summary>
    internal void Add(string? line)
    {
        if (line is null)
        {
            _unread.Writer.TryComplete();
            return;
        }

        lock (_tail)
        {
            _tail.Enqueue(line);
            if (_tail.Count > TailLinesMax)
                _tail.Dequeue();
        }

        if (handler is null)
            _unread.Writer.TryWrite(line);
        else
            handler(line);
    }
}
