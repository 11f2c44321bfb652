using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// A connection from a client or leader to a <see cref="PrototypeBroker"/>, on a dedicated thread. The data of each
/// receive is forwarded in one send, written, and then fsynced.
/// </summary>
internal sealed class PrototypeSession(PrototypeBroker broker, Socket client)
{
    private const int ReceiveBytes = 1 << 20;

    private readonly byte[] _received = new byte[ReceiveBytes];
    private readonly List<(PrototypeLog Log, long Append)> _appended = [];
    private readonly Lock _answering = new();
    private readonly byte[] _answers = new byte[ReceiveBytes / 16];
    private Socket[] _peers = [];

    /// <summary>The number of this connection's batches stored by this broker and by each peer.</summary>
    private long[] _have = [0];
    private long _answered;
    private int _end;

    internal void Run()
    {
        try
        {
            while (client.Receive(_received.AsSpan(_end)) is > 0 and var bytes)
            {
                _end += bytes;
                TakeFrames();
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The peer has disconnected.
        }
        finally
        {
            client.Dispose();
            foreach (var peer in _peers)
                peer.Dispose();
        }
    }

    private void TakeFrames()
    {
        var (whole, isFromClient) = CheckFrames();
        if (whole == 0)
            return;
        if (isFromClient && _peers.Length < broker.Peers.Count)
            ConnectToPeers();
        if (isFromClient)
            foreach (var peer in _peers)
                SendAll(peer, _received.AsSpan(0, whole));
        for (var at = 0; at < whole; at += FrameBytes(at))
        {
            var partition = BinaryPrimitives.ReadInt32BigEndian(_received.AsSpan(at + PrototypeFrames.SizeBytes));
            var log = broker.Log(~partition);
            _appended.Add((log, log.Append(Batch(at))));
        }

        if (broker.Syncs)
            foreach (var (log, append) in _appended)
                log.Sync(append);
        Has(0, _appended.Count);
        _appended.Clear();
        _received.AsSpan(whole, _end - whole).CopyTo(_received);
        _end -= whole;
    }

    /// <summary>Validates each complete frame, and marks client frames as forwarded.</summary>
    private (int Bytes, bool AreFromClient) CheckFrames()
    {
        var (at, areFromClient) = (0, false);
        for (; _end - at >= PrototypeFrames.HeaderBytes && _end - at >= FrameBytes(at); at += FrameBytes(at))
        {
            if (!RecordBatch.HasValidCrc(Batch(at)))
                throw new InvalidDataException("A batch's CRC differs.");
            var partition = _received.AsSpan(at + PrototypeFrames.SizeBytes);
            var number = BinaryPrimitives.ReadInt32BigEndian(partition);
            if (number < 0)
                continue;
            areFromClient = true;
            BinaryPrimitives.WriteInt32BigEndian(partition, ~number);
        }

        return (at, areFromClient);
    }

    private int FrameBytes(int at) =>
        PrototypeFrames.SizeBytes + BinaryPrimitives.ReadInt32BigEndian(_received.AsSpan(at));

    private ReadOnlySpan<byte> Batch(int at) =>
        _received.AsSpan(at + PrototypeFrames.HeaderBytes, FrameBytes(at) - PrototypeFrames.HeaderBytes);

    private void ConnectToPeers()
    {
        _have = new long[1 + broker.Peers.Count];
        _peers =
        [
            .. broker.Peers.Select(static port =>
            {
                var peer = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                peer.Connect(IPAddress.Loopback, port);
                return peer;
            }),
        ];
        for (var i = 0; i < _peers.Length; i++)
        {
            var (peer, place) = (_peers[i], i + 1);
            new Thread(() => TakeAnswers(peer, place)) { IsBackground = true }.Start();
        }
    }

    private void TakeAnswers(Socket peer, int place)
    {
        var responses = new byte[_answers.Length];
        var part = 0;
        try
        {
            while (peer.Receive(responses) is > 0 and var bytes)
            {
                part += bytes;
                Has(place, part / PrototypeFrames.SizeBytes);
                part %= PrototypeFrames.SizeBytes;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The session has ended.
        }
    }

    /// <summary>Advances one broker's batch count, and acknowledges the batches that a majority has.</summary>
    private void Has(int place, int batches)
    {
        lock (_answering)
        {
            _have[place] += batches;
            var majority = _have.Order().ElementAt(_have.Length / 2);
            SendAll(client, _answers.AsSpan(0, (int)(majority - _answered) * PrototypeFrames.SizeBytes));
            _answered = majority;
        }
    }

    private static void SendAll(Socket socket, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
            bytes = bytes[socket.Send(bytes)..];
    }
}
