using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Numerics;
using RaftLog.Protocol;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>
/// A raw frame connection to a broker. Calls block, because waking from a socket read is cheaper than a handoff between
/// threads. Not thread-safe.
/// </summary>
internal sealed class KafkaConnection : IDisposable
{
    internal const string ClientId = "load";
    private const int SizeBytes = sizeof(int);
    private const int FrameBytesMax = 256 << 20;

    private readonly Socket _socket;
    private readonly SslStream? _secured;
    private byte[] _received = new byte[64 << 10];
    private int _start;
    private int _end;

    private KafkaConnection(Socket socket, SslStream? secured) => (_socket, _secured) = (socket, secured);

    internal static KafkaConnection Open(BrokerAddress broker)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Connect(broker.Host, broker.Port);
            return new KafkaConnection(socket, broker.IsTls ? Secure(socket, broker.Host) : null);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Runs blocking connection code on a dedicated thread.</summary>
    internal static Task<T> RunAsync<T>(Func<T> user) =>
        Task.Factory.StartNew(user, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs blocking connection code on a dedicated thread.</summary>
    internal static Task RunAsync(Action user) =>
        Task.Factory.StartNew(user, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Sends all of a frame, size included.</summary>
    internal void Send(ReadOnlyMemory<byte> frame)
    {
        if (_secured is null)
            while (!frame.IsEmpty)
                frame = frame[_socket.Send(frame.Span)..];
        else
            _secured.Write(frame.Span);
    }

    /// <summary>Sends one request.</summary>
    internal void Send(ApiKey api, short version, IWireMessage request)
    {
        var frame = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(frame, api, version, 1, ClientId, request);
        Send(frame.WrittenMemory);
    }

    /// <summary>Sends several frames in one call, and clears the list.</summary>
    internal void SendAll(List<ArraySegment<byte>> frames)
    {
        if (_secured is not null)
        {
            foreach (var frame in frames)
                _secured.Write(frame);
            frames.Clear();
        }

        while (frames.Count > 0)
        {
            var sent = _socket.Send(frames);
            var whole = 0;
            while (whole < frames.Count && sent >= frames[whole].Count)
                sent -= frames[whole++].Count;
            frames.RemoveRange(0, whole);
            if (frames.Count > 0)
                frames[0] = frames[0][sent..];
        }
    }

    /// <summary>True if <see cref="Receive"/> can return a buffered frame without a system call.</summary>
    internal bool HasFrame =>
        _end - _start >= SizeBytes
        && _end - _start >= SizeBytes + BinaryPrimitives.ReadInt32BigEndian(_received.AsSpan(_start));

    /// <summary>The next frame without its size; valid until the next call.</summary>
    internal ReadOnlyMemory<byte> Receive()
    {
        Fill(SizeBytes);
        var size = BinaryPrimitives.ReadInt32BigEndian(_received.AsSpan(_start));
        if (size is < 0 or > FrameBytesMax)
            throw new IOException($"A frame of {size} bytes.");
        Fill(SizeBytes + size);
        var frame = _received.AsMemory(_start + SizeBytes, size);
        _start += SizeBytes + size;
        return frame;
    }

    /// <summary>Sends a request and reads its response. No other request may be in flight.</summary>
    internal TResponse Call<TResponse>(ApiKey api, short version, IWireMessage request)
        where TResponse : class, IWireMessage
    {
        Send(api, version, request);
        return Decode<TResponse>(Receive(), api, version);
    }

    internal static TResponse Decode<TResponse>(ReadOnlyMemory<byte> frame, ApiKey api, short version)
        where TResponse : class, IWireMessage
    {
        var status = ResponseDecoder.TryDecode(frame, api, version, out _, out var body);
        return status == DecodeStatus.Done
            ? (TResponse)body!
            : throw new IOException($"A response to {api} v{version} that is {status}.");
    }

    public void Dispose()
    {
        _secured?.Dispose();
        _socket.Dispose();
    }

    /// <summary>Skips certificate validation, because the load generator has just created the certificate.</summary>
    private static SslStream Secure(Socket socket, string host)
    {
        var secured = new SslStream(new NetworkStream(socket));
#pragma warning disable CA5359 // The client's cost is not what is measured, and the broker is a child of this process.
        secured.AuthenticateAsClient(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            }
        );
#pragma warning restore CA5359
        return secured;
    }

    private void Fill(int bytes)
    {
        if (_end - _start >= bytes)
            return;
        if (_start > 0)
        {
            _received.AsSpan(_start, _end - _start).CopyTo(_received);
            (_start, _end) = (0, _end - _start);
        }

        if (_received.Length < bytes)
            Array.Resize(ref _received, (int)BitOperations.RoundUpToPowerOf2((uint)bytes));
        while (_end < bytes)
        {
            var read = _secured?.Read(_received.AsSpan(_end)) ?? _socket.Receive(_received.AsSpan(_end));
            if (read == 0)
                throw new IOException("The broker closed the connection.");
            _end += read;
        }
    }
}
