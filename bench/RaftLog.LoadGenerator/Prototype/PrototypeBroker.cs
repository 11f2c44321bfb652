using System.Globalization;
using System.Net;
using System.Net.Sockets;
using RaftLog.Storage.Disks;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// A minimal replicated log that measures the machine's limit. It receives batches, checks CRCs, appends to partition
/// files, replicates to two peers, and responds once a majority has the batch. It has no elections, reads, recovery or
/// protocol parsing.
/// </summary>
internal sealed class PrototypeBroker(string directory, bool syncs, IReadOnlyList<int> peers)
{
    internal const string ReadyLine = "ready";

    private readonly PosixDisk _disk = new(directory);
    private readonly PrototypeLog?[] _logs = new PrototypeLog?[PrototypeFrames.PartitionsMax];

    /// <summary>The other brokers' ports; none when the broker is alone.</summary>
    internal IReadOnlyList<int> Peers => peers;

    /// <summary>Whether a batch must be fsynced before it is acknowledged.</summary>
    internal bool Syncs => syncs;

    /// <summary>Serves until the process is killed.</summary>
    /// <param name="args">The data directory, the fsync flag (0 or 1), the port, and the peers' ports.</param>
    internal static int Run(ReadOnlySpan<string> args)
    {
        int[] ports = [.. args[2..].ToArray().Select(static port => int.Parse(port, CultureInfo.InvariantCulture))];
        var broker = new PrototypeBroker(Directory.CreateDirectory(args[0]).FullName, args[1] == "1", ports[1..]);
        using var listener = new TcpListener(IPAddress.Loopback, ports[0]);
        listener.Start();
        Console.WriteLine(ReadyLine);
        while (true)
        {
            var socket = listener.AcceptSocket();
            socket.NoDelay = true;
            new Thread(() => new PrototypeSession(broker, socket).Run()) { IsBackground = true }.Start();
        }
    }

    internal PrototypeLog Log(int partition)
    {
        if (Volatile.Read(ref _logs[partition]) is { } log)
            return log;
        lock (_logs)
            return _logs[partition] ??= new PrototypeLog(_disk.Open($"{partition}.log", DiskOpenMode.OpenOrCreate));
    }
}
