using System.Globalization;
using System.Net;
using System.Net.Sockets;
using RaftLog.Storage.Disks;

namespace RaftLog.LoadGenerator.Prototype;

/// <summary>
/// The least that a replicated log has to do, as a measure of what the machine allows: receive batches, compare their
/// CRCs, append each to its partition's file, have two others do the same, and answer when a majority has. Nothing is
/// elected, read or recovered, and no protocol is parsed.
/// </summary>
internal sealed class PrototypeBroker(string directory, bool syncs, IReadOnlyList<int> peers)
{
    internal const string ReadyLine = "ready";

    private readonly PosixDisk _disk = new(directory);
    private readonly PrototypeLog?[] _logs = new PrototypeLog?[PrototypeFrames.PartitionsMax];

    /// <summary>The other brokers' ports; none when the broker is alone.</summary>
    internal IReadOnlyList<int> Peers => peers;

    /// <summary>Whether a batch counts only once it is on the disk.</summary>
    internal bool Syncs => syncs;

    /// <summary>Serves until the process is killed.</summary>
    /// <param name="args">Where files go, whether they are synced (0 or 1), the port, and those of the others.</param>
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
