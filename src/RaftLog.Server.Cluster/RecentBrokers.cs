using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Cluster;

/// <summary>Remembers the brokers that a client may still have cached as a coordinator. Thread-safe.</summary>
internal sealed class RecentBrokers(TimeProvider time)
{
    /// <summary>The time for which librdkafka caches a coordinator by default.</summary>
    internal static readonly TimeSpan Memory = TimeSpan.FromMinutes(15);

    private volatile Entry[] _entries = [];
    private MetadataImage _image = MetadataImage.Empty;

    /// <summary>The registered brokers, fenced or not, and those removed less than <see cref="Memory"/> ago.</summary>
    internal IEnumerable<BrokerImage> All => _entries.Where(IsRecent).Select(static entry => entry.Broker);

    /// <summary>One thread at a time.</summary>
    internal void Apply(MetadataImage image)
    {
        if (ReferenceEquals(image.Brokers, _image.Brokers))
            return;
        var removed = _entries
            .Where(entry => IsRecent(entry) && !image.Brokers.ContainsKey(entry.Broker.Id.Value))
            .Select(entry => entry with { RemovedAt = entry.RemovedAt ?? time.GetTimestamp() });
        _entries = [.. image.Brokers.Values.Select(static broker => new Entry(broker, RemovedAt: null)), .. removed];
        _image = image;
    }

    private bool IsRecent(Entry entry) => entry.RemovedAt is not { } at || time.GetElapsedTime(at) < Memory;

    private readonly record struct Entry(BrokerImage Broker, long? RemovedAt);
}
