using System.Net;
using System.Net.Sockets;

namespace RaftLog.Chaos.Tiering;

/// <summary>A loopback proxy in front of the object store that drops, stalls, delays or corrupts its traffic.</summary>
internal sealed class StoreProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _target;

    internal StoreProxy(int target)
    {
        _target = target;
        _listener.Start();
        _ = AcceptAsync();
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

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    internal Fault Current { get; set; }

    internal TimeSpan GetLatency { get; set; }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        // Disposing the listener ends the loop with an exception.
        while (true)
            _ = ForwardAsync(await _listener.AcceptSocketAsync());
    }

    private async Task ForwardAsync(Socket accepted)
    {
        accepted.NoDelay = true;
        using var broker = new NetworkStream(accepted, ownsSocket: true);
        using var store = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        await store.ConnectAsync(IPAddress.Loopback, _target);
        await Task.WhenAny(CopyAsync(broker, store.GetStream()), CopyAsync(store.GetStream(), broker));
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        var (buffer, isObject) = (new byte[64 << 10], false);
        while (await from.ReadAsync(buffer) is > 0 and var length && Current != Fault.Down)
        {
            await Polling.UntilAsync(() => Task.FromResult(Current != Fault.Hang), TimeSpan.MaxValue);
            if (buffer.AsSpan().StartsWith("GET "u8))
                await Polling.HoldAsync(GetLatency, CancellationToken.None);
            if (buffer.AsSpan().StartsWith("HTTP/1.1 "u8))
                isObject = buffer.AsSpan().StartsWith("HTTP/1.1 206"u8);
            if (isObject && Current == Fault.Corrupt && Random.Shared.Next(2) == 0)
                buffer[length - 1] ^= 1;

            // Send a listing later than its headers. A broker that waits for it on a socket thread deadlocks.
            var headBytes = Math.Max(0, buffer.AsSpan(0, length).IndexOf("<ListBucketResult"u8));
            await to.WriteAsync(buffer.AsMemory(0, headBytes));
            if (headBytes > 0)
                await Polling.HoldAsync(TimeSpan.FromMilliseconds(5), CancellationToken.None);
            await to.WriteAsync(buffer.AsMemory(headBytes..length));
        }
    }
}
