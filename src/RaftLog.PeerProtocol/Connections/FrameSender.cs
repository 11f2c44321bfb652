using System.Diagnostics;
using System.Runtime.InteropServices;
using RaftLog.PeerProtocol.Wire;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// The sending half of a connection. It has a control queue and a data queue, and control messages always go first.
/// Messages queued during a write are batched into the next write. Thread-safe; never blocks.
/// </summary>
/// <remarks>
/// A message is encoded when it is queued, so only bytes and payload references are retained. On an idle lane the
/// calling thread writes inline, which saves a thread wake-up. On a busy lane inline writes would cost one system call
/// per message, so a thread-pool thread writes instead and batches the messages queued in the meantime. Within a
/// <see cref="SendBatch"/>, the calling thread writes once, at the end of the batch.
/// </remarks>
internal sealed class FrameSender : IThreadPoolWorkItem, IBatchedSend
{
    /// <summary>
    /// The approximate size of a frame of entries, and of the data in one write. This bounds the data ahead of an
    /// acknowledgement.
    /// </summary>
    internal const int FrameBytesTarget = 256 * 1024;

    /// <summary>The number of a ping or pong that only shows liveness. Timed pings are numbered from 1.</summary>
    internal const ulong KeepAliveNumber = 0;

    private const int ControlMessagesPerPing = 2048;
    private const int InlineWritesMax = 4;
    private const int BeatBytes = 24;
    private static readonly long IdleTicks = Stopwatch.Frequency / 5000;

    private readonly Lock _gate = new();
    private readonly SenderLimits _limits;
    private readonly FrameBufferPool _buffers;
    private readonly IPeerOutput _output;
    private readonly IFrameSenderOwner _owner;
    private readonly PeerCounters _counters;
    private readonly Queue<FrameBuffer> _data = new();
    private readonly List<FrameBuffer> _buffersInWrite = [];
    private readonly List<ArraySegment<byte>> _segments = [];
    private readonly BeatCodec _beatCodec = new();
    private BeatTable _beats = new();
    private BeatTable _beatsInWrite = new();
    private FrameBuffer? _control;
    private FrameBuffer? _openData;
    private NodeHeartbeat? _heartbeat;
    private long _queuedBytes;
    private long _lastWriteAt;
    private long _controlMessages;
    private bool _isWriting;
    private bool _isClosed;
    private bool _wasUsed;
    private bool _wasHalfFull;
    private bool _writeHasBeats;

    internal FrameSender(
        SenderLimits limits,
        FrameBufferPool buffers,
        IPeerOutput output,
        IFrameSenderOwner owner,
        PeerCounters counters
    )
    {
        _limits = limits;
        _buffers = buffers;
        _output = output;
        _owner = owner;
        _counters = counters;
    }

    /// <summary>Queued bytes, excluding those being written.</summary>
    internal long QueueBytes
    {
        get
        {
            lock (_gate)
                return DataBytes + ControlBytes;
        }
    }

    /// <summary>True if the data queue would accept another message.</summary>
    internal bool HasDataCapacity
    {
        get
        {
            lock (_gate)
                return !_isClosed && DataBytes < _limits.DataBytesMax;
        }
    }

    private long DataBytes => _queuedBytes + (_openData?.Length ?? 0);

    private bool HasData => DataBytes > 0;

    private long ControlBytes => (_control?.Length ?? 0) + ((long)_beats.Count * BeatBytes);

    /// <summary>Queues a control message. Returns false if it was dropped.</summary>
    internal bool TrySend(RaftGroupId group, in RaftMessage message)
    {
        bool isFirst;
        var mayWriteInline = message.Kind != RaftMessageKind.Heartbeat;
        lock (_gate)
        {
            if (_isClosed || ControlBytes >= _limits.ControlBytesMax)
                return Reject();
            if (Beat.TryFrom(group, message, out var beat))
            {
                if (!_beats.Add(beat))
                    Interlocked.Increment(ref _counters.Superseded);
            }
            else
            {
                var control = Control();
                PeerFrameEncoder.OpenMessages(control, FrameType.Messages);
                RaftMessageCodec.Write(control, group, message);
                control.Count++;
                CountControlMessage();
            }

            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline);
        return true;
    }

    /// <summary>
    /// Queues an AppendEntries and takes ownership of the entries' payload references. Returns false if it was dropped.
    /// The caller observes <see cref="HasDataCapacity"/>.
    /// </summary>
    internal bool TryAppend(RaftGroupId group, in RaftMessage message, List<LogEntry> entries)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed || EntryCodec.EstimateBytes(entries) > _limits.FrameBytesMax - FrameBytesTarget)
            {
                EntryCodec.Release(CollectionsMarshal.AsSpan(entries));
                return Reject();
            }

            var data = Data(FrameType.Appends);
            RaftMessageCodec.Write(data, group, message);
            EntryCodec.Write(data, message, entries);
            data.Count++;
            Queued(data);
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: true);
        return true;
    }

    /// <summary>
    /// Adds a message with a chunk, such as a snapshot chunk, to the data queue. Returns false if it was dropped.
    /// </summary>
    internal bool TrySendData(RaftGroupId group, in RaftMessage message)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed || DataBytes >= _limits.DataBytesMax)
                return Reject();
            var data = Data(FrameType.Messages);
            RaftMessageCodec.Write(data, group, message);
            data.Count++;
            Queued(data);
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: false);
        return true;
    }

    /// <summary>
    /// Queues a request and takes ownership of its payload reference. Returns false if it was dropped.
    /// </summary>
    internal bool TryCall(ulong id, byte kind, Payload request) =>
        TrySendCall(id, kind, failed: false, request, isResponse: false);

    /// <summary>
    /// Queues a response, ignoring the queue limit because in-progress requests are already bounded. Returns false if
    /// the connection is closed.
    /// </summary>
    internal bool TryRespond(ulong id, bool failed, Payload response) =>
        TrySendCall(id, kind: 0, failed, response, isResponse: true);

    /// <summary>
    /// Queues a heartbeat. It replaces any heartbeat that is still queued, because only the newest counts.
    /// </summary>
    /// <param name="heartbeat">The heartbeat.</param>
    /// <param name="ping">The number of a ping to send in the same write; null for none.</param>
    internal bool TrySendHeartbeat(NodeHeartbeat heartbeat, ulong? ping = null)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed)
                return false;
            _heartbeat = heartbeat;
            if (ping is { } number && ControlBytes < _limits.ControlBytesMax)
                PeerFrameEncoder.WritePing(Control(), number);
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: true);
        return true;
    }

    internal bool TrySendQuiesce(QuiesceStep step, in QuiescePoint point)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed || ControlBytes >= _limits.ControlBytesMax)
                return Reject();
            PeerFrameEncoder.WriteQuiesce(Control(), step, point);
            CountControlMessage();
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: false);
        return true;
    }

    /// <summary>Sends a ping, to which the peer responds with a <see cref="FrameType.Pong"/>.</summary>
    internal void SendPing(ulong number) => SendControl(PeerFrameEncoder.WritePing, number);

    internal void SendPong(ulong number) => SendControl(PeerFrameEncoder.WritePong, number);

    /// <summary>Returns true if anything but pings and pongs was queued since the last call.</summary>
    internal bool TakeWasUsed()
    {
        lock (_gate)
        {
            (var wasUsed, _wasUsed) = (_wasUsed, false);
            return wasUsed;
        }
    }

    internal void SendGoAway()
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed)
                return;
            PeerFrameEncoder.WriteGoAway(Control());
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: false);
    }

    /// <summary>Drops the queued messages and rejects new ones.</summary>
    internal void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            ReleaseQueued();
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = WriteQueuedAsync(isInline: false);

    void IBatchedSend.Send() => _ = WriteQueuedAsync(isInline: true);

    private void SendControl(Action<FrameBuffer, ulong> encode, ulong number)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed || ControlBytes >= _limits.ControlBytesMax)
                return;
            encode(Control(), number);
            isFirst = BeginWriting(isUse: false);
        }

        if (isFirst)
            Write(mayWriteInline: true);
    }

    private bool TrySendCall(ulong id, byte kind, bool failed, Payload bytes, bool isResponse)
    {
        bool isFirst;
        lock (_gate)
        {
            if (_isClosed || (!isResponse && DataBytes >= _limits.DataBytesMax))
            {
                bytes.Release();
                return false;
            }

            // A call gets a separate frame, in order with the other queued data.
            var data = _openData ??= _buffers.Rent();
            if (isResponse)
                PeerFrameEncoder.WriteCallResponse(data, id, failed, bytes);
            else
                PeerFrameEncoder.WriteCallRequest(data, id, kind, bytes);
            Queued(data);
            isFirst = BeginWriting();
        }

        if (isFirst)
            Write(mayWriteInline: false);
        return true;
    }

    /// <summary>
    /// Rejects a message and, unless the connection is closed, arranges an <c>OnCapacityAvailable</c> callback.
    /// </summary>
    private bool Reject()
    {
        _wasHalfFull |= !_isClosed;
        return false;
    }

    private FrameBuffer Control() => _control ??= _buffers.Rent();

    /// <summary>
    /// Mixes pings into a flood of control messages. Their pongs keep the connection from timing out while the peer
    /// works through the flood.
    /// </summary>
    private void CountControlMessage()
    {
        if (++_controlMessages % ControlMessagesPerPing == 0)
            PeerFrameEncoder.WritePing(Control(), KeepAliveNumber);
    }

    private FrameBuffer Data(FrameType type)
    {
        _openData ??= _buffers.Rent();
        PeerFrameEncoder.OpenMessages(_openData, type);
        return _openData;
    }

    private void Queued(FrameBuffer data)
    {
        _wasHalfFull |= DataBytes > _limits.DataBytesMax / 2;
        if (data.Length < FrameBytesTarget)
            return;
        PeerFrameEncoder.CloseOpen(data);
        _data.Enqueue(data);
        _queuedBytes += data.Length;
        _openData = null;
    }

    /// <summary>Returns true if the caller must start the write loop.</summary>
    private bool BeginWriting(bool isUse = true)
    {
        _wasUsed |= isUse;
        if (_isWriting)
            return false;
        _isWriting = true;
        return true;
    }

    private void Write(bool mayWriteInline)
    {
        if (SendBatch.TryDefer(this))
            return;
        if (mayWriteInline && Stopwatch.GetTimestamp() - Volatile.Read(ref _lastWriteAt) > IdleTicks)
            _ = WriteQueuedAsync(isInline: true);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>
    /// Writes until the queues are empty. When run inline on a caller's thread, does a few small writes or one large
    /// write, and leaves the rest to the thread pool.
    /// </summary>
    private async Task WriteQueuedAsync(bool isInline)
    {
        try
        {
            for (var writeCount = 1; TryTakeNextWrite(out var regainedCapacity); writeCount++)
            {
                if (regainedCapacity)
                    _owner.OnCapacityAvailable();
                EncodeBeats();
                var bytes = Gather();
                await _output.WriteAsync(_segments);
                _counters.AddSent(bytes);
                ReleaseWrittenBuffers();
                Volatile.Write(ref _lastWriteAt, Stopwatch.GetTimestamp());
                if (!isInline || (writeCount < InlineWritesMax && bytes < FrameBytesTarget) || !HasMore())
                    continue;
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }
        }
#pragma warning disable CA1031 // The connection's exception boundary: any error closes the connection.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            ReleaseWrittenBuffers();
            lock (_gate)
            {
                _isClosed = true;
                _isWriting = false;
                ReleaseQueued();
            }

            _owner.OnSendFailed(exception);
        }
    }

    private bool HasMore()
    {
        lock (_gate)
            return !_isClosed && (_control is not null || _beats.Count > 0 || _heartbeat is not null || HasData);
    }

    private bool TryTakeNextWrite(out bool regainedCapacity)
    {
        regainedCapacity = false;
        lock (_gate)
        {
            var hasControl = _control is not null || _beats.Count > 0 || _heartbeat is not null;
            var hasData = HasData;
            if (_isClosed || (!hasControl && !hasData))
            {
                _isWriting = false;
                return false;
            }

            if (hasControl)
                TakeControl();
            if (hasData)
                TakeData();
            regainedCapacity = _wasHalfFull && DataBytes <= _limits.DataBytesMax / 2;
            if (regainedCapacity)
                _wasHalfFull = false;
            return true;
        }
    }

    private void TakeControl()
    {
        var control = Control();
        PeerFrameEncoder.CloseOpen(control);
        if (_heartbeat is { } heartbeat)
            PeerFrameEncoder.WriteNodeHeartbeat(control, heartbeat);
        _heartbeat = null;
        _buffersInWrite.Add(control);
        _control = null;
        _writeHasBeats = _beats.Count > 0;
        if (_writeHasBeats)
            (_beats, _beatsInWrite) = (_beatsInWrite, _beats);
    }

    private void TakeData()
    {
        var bytes = 0;
        for (; bytes < FrameBytesTarget && _data.TryDequeue(out var next); bytes += next.Length)
        {
            _buffersInWrite.Add(next);
            _queuedBytes -= next.Length;
        }

        if (bytes < FrameBytesTarget && _openData is not null)
        {
            PeerFrameEncoder.CloseOpen(_openData);
            _buffersInWrite.Add(_openData);
            _openData = null;
        }
    }

    /// <summary>
    /// Encodes the write's heartbeat rows. Runs outside the lock, because a thousand rows are slow to encode.
    /// </summary>
    private void EncodeBeats()
    {
        if (!_writeHasBeats)
            return;
        _writeHasBeats = false;
        _beatCodec.Write(_buffersInWrite[0], _beatsInWrite.Rows);
        _beatsInWrite.Clear();
    }

    private long Gather()
    {
        var bytes = 0L;
        foreach (var buffer in _buffersInWrite)
        {
            foreach (var segment in buffer.Segments)
            {
                _segments.Add(segment);
                bytes += segment.Count;
            }
        }

        return bytes;
    }

    private void ReleaseWrittenBuffers()
    {
        foreach (var buffer in _buffersInWrite)
            _buffers.Return(buffer);
        _buffersInWrite.Clear();
        _segments.Clear();
    }

    private void ReleaseQueued()
    {
        foreach (var buffer in _data)
            _buffers.Return(buffer);
        if (_openData is not null)
            _buffers.Return(_openData);
        if (_control is not null)
            _buffers.Return(_control);
        _data.Clear();
        _openData = _control = null;
        _queuedBytes = 0;
        _heartbeat = null;
        _beats.Clear();
    }
}
