using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace RaftLog.Chaos.Tiering;

/// <summary>
/// A loopback S3 endpoint that acknowledges and discards uploads. Like a store on another machine, it takes no disk
/// bandwidth and almost no CPU time from the broker.
/// </summary>
internal sealed class DiscardingStore : IDisposable
{
    private const string LengthHeader = "Content-Length:";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    internal DiscardingStore()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose() => _listener.Dispose();

    private static void Serve(Socket socket)
    {
        using var stream = new NetworkStream(socket, ownsSocket: true);
        var buffer = new byte[1 << 20];
        while (true)
        {
            var length = 0;
            while (!buffer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
                stream.ReadExactly(buffer, length++, 1);
            var head = Encoding.ASCII.GetString(buffer, 0, length).Split("\r\n");
            if (head.Contains("Expect: 100-continue"))
                stream.Write("HTTP/1.1 100 Continue\r\n\r\n"u8);
            var remaining = head.Where(static line => line.StartsWith(LengthHeader, StringComparison.Ordinal))
                .Sum(static line => int.Parse(line[LengthHeader.Length..], CultureInfo.InvariantCulture));
            for (; remaining > 0; remaining -= buffer.Length)
                stream.ReadExactly(buffer, 0, Math.Min(remaining, buffer.Length));

            // Without eviction, a broker only lists folders and reads its probe, whose content it ignores.
            var body = head[0].StartsWith("GET ", StringComparison.Ordinal) ? "<ListBucketResult/>" : "";
            stream.Write(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\n{LengthHeader} {body.Length}\r\n\r\n{body}"));
        }
    }

    private async Task AcceptAsync()
    {
        // Closing the listener or a connection ends its loop with an exception.
        while (true)
        {
            var socket = await _listener.AcceptSocketAsync();
            socket.NoDelay = true;
            _ = Task.Factory.StartNew(
                () => Serve(socket),
                default,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
    }
}
