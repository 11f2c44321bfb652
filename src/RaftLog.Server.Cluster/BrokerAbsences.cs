using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Cluster;

/// <summary>Remembers when Metadata responses last omitted a broker that clients may know. Thread-safe.</summary>
internal sealed class BrokerAbsences(TimeProvider time)
{
    /// <summary>The time for which librdkafka caches a coordinator by default.</summary>
    internal static readonly TimeSpan Memory = TimeSpan.FromMinutes(15);

    private volatile MetadataImage _image = MetadataImage.Empty;
    private long _endedAt;

    /// <summary>True while a broker is fenced, and for <see cref="Memory"/> after one was fenced or removed.</summary>
    internal bool IsRecent =>
        HasFencedBroker(_image)
        || (Volatile.Read(ref _endedAt) is not 0 and var at && time.GetElapsedTime(at) < Memory);

    /// <summary>One thread at a time.</summary>
    internal void Apply(MetadataImage image)
    {
        if (HasFencedBroker(_image) || image.Brokers.Count < _image.Brokers.Count)
            Volatile.Write(ref _endedAt, time.GetTimestamp());
        _image = image;
    }

    private static bool HasFencedBroker(MetadataImage image) =>
        image.Brokers.Count > 1 && image.Brokers.Values.Any(static broker => broker.IsFenced);
}
