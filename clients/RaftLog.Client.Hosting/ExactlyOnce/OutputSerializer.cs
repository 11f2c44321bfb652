using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RaftLog.Client.Producing;
using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>
/// Serializes records that are written later, with the options that <c>AddProducer</c> has registered.
/// </summary>
/// <param name="services">Provides the serializers.</param>
/// <param name="cluster">The application's name for the cluster.</param>
/// <param name="isBlocking">True to call every serializer synchronously, so that the returned task is complete.</param>
internal sealed class OutputSerializer(IServiceProvider services, string cluster, bool isBlocking)
{
    /// <exception cref="ArgumentException">The key or value type has no serializer.</exception>
    internal async Task<OutputRecord> SerializeAsync<TKey, TValue>(
        string topic,
        TKey key,
        TValue value,
        RecordOptions options,
        CancellationToken ct
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        var formats = services.GetRequiredService<IOptionsMonitor<ProducerOptions<TKey, TValue>>>().Get(cluster);
        var hasSerializers =
            (formats.KeySerializer ?? Serdes.FindDefault<TKey>()) is not null
            && (formats.ValueSerializer ?? Serdes.FindDefault<TValue>()) is not null;

        // The compiler infers a derived type here, where SendAsync would convert it to the producer's type.
        if (!hasSerializers && FindClosestProducer(typeof(TKey), typeof(TValue)) is { } bases)
            return await bases.SerializeAsync(this, topic, key, value, options, ct).ConfigureAwait(false);

        var keys = formats.KeySerializer ?? DefaultSerializer<TKey>("AddProducer's KeySerializer");
        var values = formats.ValueSerializer ?? DefaultSerializer<TValue>("AddProducer's ValueSerializer");
        var record = new SerializedRecord { Headers = options.Headers };
        if (isBlocking)
            record.Write(topic, key, keys, value, isTombstone: false, values);
        else
            await record.WriteAsync(topic, key, keys, value, isTombstone: false, values, ct).ConfigureAwait(false);
        options = options with { Headers = record.Headers, Partitioner = formats.CreatePartitioner() };

        // Capture the headers and the trace context now. By the time the record is written, the caller may have
        // changed the headers and its span has ended.
        if (options.Headers is { } headers)
            options = options with
            {
                Headers = [.. headers.Select(static h => new RecordHeader(h.Key, h.Value?.ToArray()))],
            };
        if (ProducerTelemetry.IsTraced)
            options = ProducerTelemetry.WithTraceContext(options, span: null);
        return new OutputRecord(topic, record.Key.ToArray(), record.Value.ToArray(), options);
    }

    /// <summary>A missing serializer is the program's fault, so it must not count against a handler's record.</summary>
    private static ISerde<T> DefaultSerializer<T>(string option)
    {
        try
        {
            return Serdes.Default<T>(option);
        }
        catch (ArgumentException e)
        {
            Failure.Mark(e, FailureKind.Output);
            throw;
        }
    }

    private IProducerTypes? FindClosestProducer(Type key, Type value)
    {
        var bases = services
            .GetKeyedServices<IProducerTypes>(cluster)
            .Where(each => each.AreBasesOf(key, value))
            .ToList();
        return bases.Find(each => !bases.Exists(other => each.AreBasesOf(other.Key, other.Value)));
    }

    /// <summary>The types of a registered producer.</summary>
    internal interface IProducerTypes
    {
        Type Key { get; }

        Type Value { get; }

        bool AreBasesOf(Type key, Type value);

        Task<OutputRecord> SerializeAsync(
            OutputSerializer serializer,
            string topic,
            object? key,
            object? value,
            RecordOptions options,
            CancellationToken ct
        );
    }

    internal sealed class ProducerTypes<TBaseKey, TBaseValue> : IProducerTypes
    {
        public Type Key => typeof(TBaseKey);

        public Type Value => typeof(TBaseValue);

        public bool AreBasesOf(Type key, Type value) =>
            (key, value) != (typeof(TBaseKey), typeof(TBaseValue))
            && typeof(TBaseKey).IsAssignableFrom(key)
            && typeof(TBaseValue).IsAssignableFrom(value);

        // A null key or value is valid.
        public Task<OutputRecord> SerializeAsync(
            OutputSerializer serializer,
            string topic,
            object? key,
            object? value,
            RecordOptions options,
            CancellationToken ct
        ) => serializer.SerializeAsync(topic, (TBaseKey)key!, (TBaseValue)value!, options, ct);
    }
}
