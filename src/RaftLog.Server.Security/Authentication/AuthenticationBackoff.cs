using System.Net;
using RaftLog.Primitives;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Delays authentication from addresses with repeated failures. A few typos cost nothing, but password guessing is
/// slowed. The delay applies to valid and invalid passwords alike. Delays are short and run concurrently, because a
/// misconfigured client retries forever and may share its address with other clients. Thread-safe.
/// </summary>
internal sealed class AuthenticationBackoff(TimeProvider time)
{
    /// <summary>The number of failures allowed before delays start.</summary>
    internal const int FreeFailures = 10;

    /// <summary>The maximum number of tracked addresses.</summary>
    private const int AddressesMax = 10_000;

    /// <summary>IPv6 addresses are grouped by /64, because one customer gets a whole prefix.</summary>
    private const int NetworkBytes = 8;

    internal static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The time without failures after which an address is forgotten.</summary>
    private static readonly TimeSpan FailureExpiry = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, (int Count, long LastTimestamp)> _failures = [];

    internal TimeSpan DelayOf(IPAddress address)
    {
        lock (_lock)
        {
            if (
                !_failures.TryGetValue(NetworkOf(address), out var known)
                || IsExpired(known)
                || known.Count < FreeFailures
            )
                return TimeSpan.Zero;
            return ExponentialBackoff.Delay(FirstDelay, DelayMax, known.Count - FreeFailures + 1);
        }
    }

    internal void RecordFailure(IPAddress address)
    {
        var network = NetworkOf(address);
        lock (_lock)
        {
            var count = _failures.TryGetValue(network, out var known) && !IsExpired(known) ? known.Count : 0;
            if (count == 0 && _failures.Count >= AddressesMax)
                RemoveExpired();
            _failures[network] = (count + 1, time.GetTimestamp());
        }
    }

    /// <summary>Evicts the expired addresses, or all addresses if none has expired.</summary>
    private void RemoveExpired()
    {
        foreach (var (network, known) in _failures)
        {
            if (IsExpired(known))
                _failures.Remove(network);
        }

        if (_failures.Count >= AddressesMax)
            _failures.Clear();
    }

    private bool IsExpired((int Count, long LastTimestamp) known) =>
        time.GetElapsedTime(known.LastTimestamp) > FailureExpiry;

    /// <summary>Returns the tracking key: the IPv4 address or the IPv6 /64 prefix.</summary>
    internal static IPAddress NetworkOf(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        if (bytes.Length > 4)
            bytes.AsSpan(NetworkBytes).Clear();
        return new IPAddress(bytes);
    }
}
