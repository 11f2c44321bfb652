using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using RaftLog.Net.Polling;

namespace RaftLog.Net;

/// <summary>
/// Sends segments over a socket in as few system calls as possible. Completions run on the socket thread. A send that
/// the kernel accepts immediately completes synchronously and does not allocate.
/// </summary>
/// <remarks>Only one send may be in progress. Each send may use a different socket.</remarks>
/// <param name="callBytesMax">The maximum bytes per system call. Larger segments are split.</param>
public class SegmentSender(int callBytesMax) : SocketAsyncEventArgs(true), IValueTaskSource
{
    internal const int CallSegmentsMax = 64;

    private readonly List<ArraySegment<byte>> _call = [];
    private ManualResetValueTaskSourceCore<bool> _completion;

    /// <summary>The maximum bytes per system call. <see cref="Sent"/> may change it.</summary>
    protected int CallBytesMax { get; set; } = callBytesMax;

    /// <summary>
    /// Sends all segments in order. They must not change until the task completes, which means that the kernel has
    /// accepted every byte.
    /// </summary>
    /// <exception cref="IOException">The connection is gone.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public ValueTask SendAsync(Socket socket, List<ArraySegment<byte>> segments)
    {
        var sent = 0;
        if (segments is [var only] && only.Count <= CallBytesMax)
        {
            Sent(sent = LinuxSockets.TrySend(socket, only));
            if (sent == only.Count)
                return default;
        }

        return SendAsync(socket, segments, sent, static (sender, socket) => sender.SendCallAsync(socket));
    }

    /// <inheritdoc cref="SendAsync(Socket, List{ArraySegment{byte}})"/>
    internal ValueTask SendAsync(PolledSocket socket, List<ArraySegment<byte>> segments) =>
        SendAsync(socket, segments, offset: 0, static (sender, socket) => socket.SendAsync(sender._call));

    private async ValueTask SendAsync<TSocket>(
        TSocket socket,
        List<ArraySegment<byte>> segments,
        int offset,
        Func<SegmentSender, TSocket, ValueTask> sendCall
    )
    {
        var next = 0;
        while (next < segments.Count)
        {
            _call.Clear();
            var bytes = 0;
            while (next < segments.Count && bytes < CallBytesMax && _call.Count < CallSegmentsMax)
            {
                var segment = segments[next].Slice(offset);
                if (segment.Count > CallBytesMax - bytes)
                {
                    segment = segment.Slice(0, CallBytesMax - bytes);
                    offset += segment.Count;
                }
                else
                {
                    offset = 0;
                    next++;
                }

                _call.Add(segment);
                bytes += segment.Count;
            }

            await sendCall(this, socket);
            Sent(bytes);
        }
    }

    void IValueTaskSource.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completion.OnCompleted(continuation, state, token, flags);

    /// <summary>Called after each socket call with the number of bytes sent.</summary>
    protected virtual void Sent(int bytes) { }

    /// <summary>Drops the references to the last segments sent. Must not be called during a send.</summary>
    protected void ClearSegments()
    {
        _call.Clear();
        if (BufferList is null)
            SetBuffer(null, 0, 0);
        else
            BufferList = null;
    }

    /// <inheritdoc/>
    protected override void OnCompleted(SocketAsyncEventArgs e)
    {
        if (SocketError == SocketError.Success)
            _completion.SetResult(true);
        else
            _completion.SetException(Failure());
    }

    private ValueTask SendCallAsync(Socket socket)
    {
        if (_call.Count == 1)
        {
            BufferList = null;
            SetBuffer(_call[0].Array, _call[0].Offset, _call[0].Count);
        }
        else
        {
            if (BufferList is null)
                SetBuffer(null, 0, 0);
            BufferList = _call;
        }

        _completion.Reset();
        if (socket.SendAsync(this))
            return new ValueTask(this, _completion.Version);
        return SocketError == SocketError.Success ? ValueTask.CompletedTask : ValueTask.FromException(Failure());
    }

    private IOException Failure() =>
        new($"the connection was closed ({SocketError})", new SocketException((int)SocketError));
}
