namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>Collects the output of one attempt.</summary>
/// <param name="services">Provides the serializers.</param>
/// <param name="cluster">The application's name for the cluster.</param>
internal sealed class RecordOutput(IServiceProvider services, string cluster) : IRecordOutput
{
    private readonly OutputSerializer _serializer = new(services, cluster, isBlocking: true);
    private readonly Lock _gate = new();
    private readonly List<OutputRecord> _records = [];
    private bool _isClosed;

    public void Add<TKey, TValue>(string topic, TKey key, TValue value, RecordOptions options = default)
    {
        var record = _serializer.SerializeAsync(topic, key, value, options, default).GetAwaiter().GetResult();
        lock (_gate)
        {
            if (_isClosed)
                throw new InvalidOperationException(
                    "Output cannot be added after the handler has returned. Await every task that adds output."
                );
            _records.Add(record);
        }
    }

    /// <summary>Stops accepting records and returns those collected.</summary>
    internal IReadOnlyList<OutputRecord> Close()
    {
        lock (_gate)
            _isClosed = true;
        return _records;
    }
}
