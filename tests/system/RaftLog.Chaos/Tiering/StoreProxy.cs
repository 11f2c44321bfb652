using System.Net;
using RaftLog.TestKit.Network;

namespace RaftLog.Chaos.Tiering;

/// <summary>A loopback proxy in front of the object store that drops, stalls, delays or corrupts its traffic.</summary>
internal sealed class StoreProxy : IDisposable
{
    private readonly TcpProxy _proxy;
    private readonly int _target;

    internal StoreProxy(int target)
    {
        _target = target;
        _proxy = new TcpProxy(ServeAsync);
    }

    internal enum Fault
    {
        None,
        Down,

        /// <summary>Holds the bytes until the fault ends, so requests that have timed out take effect late.</summary>
        Hang,

        /// <summary>Flips a bit in some of the objects that are read.</summary>
        Corrupt,
    }

    internal int Port => _proxy.EndPoint.Port;

    internal Fault Current { get; set; }

    internal TimeSpan GetLatency { get; set; }

    public void Dispose() => _proxy.Dispose();

    private async Task ServeAsync(ProxyConnection connection)
    {
        var isObject = false;
        await connection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _target));
        await connection.RelayBytesAsync(ForwardAsync);

        async ValueTask ForwardAsync(Memory<byte> chunk, Stream to)
        {
            if (Current == Fault.Down)
                throw new IOException("The store is down.");
            await Polling.UntilAsync(() => Task.FromResult(Current != Fault.Hang), TimeSpan.MaxValue);
            if (chunk.Span.StartsWith("GET "u8))
                await Polling.HoldAsync(GetLatency, CancellationToken.None);
            if (to == connection.Client)
            {
                if (chunk.Span.StartsWith("HTTP/1.1 "u8))
                    isObject = chunk.Span.StartsWith("HTTP/1.1 206"u8);
                if (isObject && Current == Fault.Corrupt && Random.Shared.Next(2) == 0)
                    chunk.Span[^1] ^= 1;
            }

            // Send a listing later than its headers. A broker that waits for it on a socket thread deadlocks.
            var headBytes = Math.Max(0, chunk.Span.IndexOf("<ListBucketResult"u8));
            await to.WriteAsync(chunk[..headBytes]);
            if (headBytes > 0)
                await Polling.HoldAsync(TimeSpan.FromMilliseconds(5), CancellationToken.None);
            await to.WriteAsync(chunk[headBytes..]);
        }
    }
}
