using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RaftLog.Client.Producing;
using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>Collects the output of one attempt.</summary>
/// <param name="services">Provides the serializers.</param>
/// <param name="cluster">The application's name for the cluster.</param>
internal sealed class RecordOutput(IServiceProvider services, string cluster) : IRecordOutput
{
    private readonly Lock _gate = new();
    private readonly List<OutputRecord> _records = [];
    private bool _isClosed;

    public void Add<TKey, TValue>(string topic, TKey key, TValue value, RecordOptions options = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        var formats = services.GetRequiredService<IOptionsMonitor<ProducerOptions<TKey, TValue>>>().Get(cluster);
        var hasSerializers =
            (formats.KeySerializer ?? Serdes.FindDefault<TKey>()) is not null
            && (formats.ValueSerializer ?? Serdes.FindDefault<TValue>()) is not null;

        // The compiler infers a derived type here, where SendAsync would convert it to the producer's type.
        if (
            !hasSerializers
            && services
                .GetKeyedServices<IProducerTypes>(cluster)
                .FirstOrDefault(static types => types.AreBasesOf(typeof(TKey), typeof(TValue)))
                is { } bases
        )
        {
            bases.Add(this, topic, key, value, options);
            return;
        }

        var keys = formats.KeySerializer ?? Serdes.Default<TKey>("AddProducer's KeySerializer");
        var values = formats.ValueSerializer ?? Serdes.Default<TValue>("AddProducer's ValueSerializer");
        var record = new SerializedRecord { Headers = options.Headers };
        record.Write(topic, key, keys, value, isTombstone: false, values);
        options = options with { Headers = record.Headers, Partitioner = formats.CreatePartitioner() };

        // Capture the headers and the trace context now. By the time the record is written, the handler may have
        // changed the headers and its span has ended.
        if (options.Headers is { } headers)
            options = options with
            {
                Headers = [.. headers.Select(static h => new RecordHeader(h.Key, h.Value?.ToArray()))],
            };
        if (ProducerTelemetry.IsTraced)
            options = ProducerTelemetry.WithTraceContext(options, span: null);
        lock (_gate)
        {
            if (_isClosed)
                throw new InvalidOperationException(
                    "Output cannot be added after the handler has returned. Await every task that adds output."
                );
            _records.Add(new OutputRecord(topic, record.Key.ToArray(), record.Value.ToArray(), options));
        }
    }

    /// <summary>Stops accepting records and returns those collected.</summary>
    internal IReadOnlyList<OutputRecord> Close()
    {
        lock (_gate)
            _isClosed = true;
        return _records;
    }

    /// <summary>The types of a registered producer.</summary>
    internal interface IProducerTypes
    {
        bool AreBasesOf(Type key, Type value);

        void Add(RecordOutput output, string topic, object? key, object? value, RecordOptions options);
    }

    internal sealed class ProducerTypes<TBaseKey, TBaseValue> : IProducerTypes
    {
        public bool AreBasesOf(Type key, Type value) =>
            (key, value) != (typeof(TBaseKey), typeof(TBaseValue))
            && typeof(TBaseKey).IsAssignableFrom(key)
            && typeof(TBaseValue).IsAssignableFrom(value);

        // A null key or value is valid.
        public void Add(RecordOutput output, string topic, object? key, object? value, RecordOptions options) =>
            output.Add(topic, (TBaseKey)key!, (TBaseValue)value!, options);
    }
}
