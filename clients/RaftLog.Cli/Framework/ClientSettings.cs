using RaftLog.Records;

namespace RaftLog.Cli;

/// <summary>The values of <c>-X</c>: client settings under the names of the Java client and librdkafka.</summary>
internal sealed class ClientSettings
{
    private const int SizeMax = 1 << 30;

    /// <summary>The parser of each setting. A value has the type of the client option that it sets.</summary>
    private static readonly OrderedDictionary<string, Func<string, object>> Parsers = new()
    {
        ["client.id"] = ParseName,
        ["client.rack"] = ParseName,
        ["request.timeout.ms"] = Duration(),
        ["default.api.timeout.ms"] = Duration(),
        ["socket.connection.setup.timeout.ms"] = Duration(),
        ["connections.max.idle.ms"] = Duration(min: 1000),
        ["metadata.max.age.ms"] = Duration(),
        ["retry.backoff.ms"] = Duration(),
        ["retry.backoff.max.ms"] = Duration(),
        ["buffer.memory"] = Size(),
        ["acks"] = static text =>
            text is "all" or "-1" or "1" or "0" ? text : throw new FormatException("all, -1, 1 or 0"),
        ["linger.ms"] = Duration(min: 0),
        ["batch.size"] = Size(max: 64 << 20),
        ["max.request.size"] = Size(),
        ["delivery.timeout.ms"] = Duration(),
        ["compression.type"] = static text => Values.ParseChoice<CompressionCodec>(text),
        ["partitioner"] = static text => Values.ParseChoice<PartitionerKind>(text),
        ["fetch.max.wait.ms"] = Duration(),
        ["fetch.max.bytes"] = Size(),
        ["max.partition.fetch.bytes"] = Size(),
        ["group.instance.id"] = ParseName,
        ["session.timeout.ms"] = Duration(),
        ["max.poll.interval.ms"] = Duration(),
        ["auto.commit.interval.ms"] = Duration(),
    };

    private readonly Dictionary<string, object> _values = [];
    private readonly Invocation _run;

    /// <summary>
    /// Parses the settings. The value of an unknown setting is not echoed, because it may be a secret.
    /// </summary>
    /// <exception cref="CliException">A name or value is invalid.</exception>
    internal ClientSettings(Invocation run)
    {
        _run = run;
        foreach (var setting in run.Get(run.Root.Globals.ClientSettings))
        {
            if (setting.Split('=', 2) is not [var typed, var value])
                throw run.UsageError($"-X takes NAME=VALUE. The names are {Names}.");
            var name = JavaNameOf(typed);
            if (!Parsers.TryGetValue(name, out var parse))
                throw run.UsageError($"-X {typed} is not supported. {HintFor(name)}");
            try
            {
                _values[name] = parse(value);
            }
            catch (FormatException e)
            {
                throw run.UsageError($"-X {typed} is '{value}', but must be {e.Message}.");
            }
        }
    }

    internal static string Names => string.Join(", ", Parsers.Keys);

    internal RaftLogClientOptions Apply(RaftLogClientOptions options) =>
        options with
        {
            ClientId = Get("client.id", options.ClientId),
            ClientRack = Get("client.rack", options.ClientRack),
            RequestTimeout = Get("request.timeout.ms", options.RequestTimeout),
            CallTimeout = Get("default.api.timeout.ms", options.CallTimeout),
            ConnectTimeout = Get("socket.connection.setup.timeout.ms", options.ConnectTimeout),
            ConnectionIdleMax = Get("connections.max.idle.ms", options.ConnectionIdleMax),
            MetadataAgeMax = Get("metadata.max.age.ms", options.MetadataAgeMax),
            RetryBackoff = Get("retry.backoff.ms", options.RetryBackoff),
            RetryBackoffMax = Get("retry.backoff.max.ms", options.RetryBackoffMax),
            MemoryBytesMax = Get<int?>("buffer.memory", null) ?? options.MemoryBytesMax,
        };

    /// <exception cref="CliException">The settings contradict each other.</exception>
    internal ProducerOptions<TKey, TValue> Apply<TKey, TValue>(ProducerOptions<TKey, TValue> options)
    {
        if (Get("acks", "all") is ("0" or "1") and var acks)
            _run.Terminal.WriteInfo($"-X acks={acks} is raised to acks=all, which this idempotent producer requires.");
        var applied = options with
        {
            Linger = Get("linger.ms", options.Linger),
            BatchBytes = Get("batch.size", options.BatchBytes),
            RequestBytesMax = Get("max.request.size", options.RequestBytesMax),
            DeliveryTimeout = Get("delivery.timeout.ms", options.DeliveryTimeout),
            Compression = Get("compression.type", options.Compression),
            Partitioner = Get("partitioner", options.Partitioner),
        };
        return applied.Linger < applied.DeliveryTimeout
            ? applied
            : throw _run.UsageError(
                $"linger.ms ({DisplayFormat.Duration(applied.Linger)}) must be less than delivery.timeout.ms ({DisplayFormat.Duration(applied.DeliveryTimeout)})."
            );
    }

    internal ReaderOptions<TKey, TValue> Apply<TKey, TValue>(ReaderOptions<TKey, TValue> options) =>
        options with
        {
            FetchWaitMax = Get("fetch.max.wait.ms", options.FetchWaitMax),
            FetchBytesMax = Get("fetch.max.bytes", options.FetchBytesMax),
            PartitionBytesMax = Get("max.partition.fetch.bytes", options.PartitionBytesMax),
        };

    internal ConsumerOptions<TKey, TValue> Apply<TKey, TValue>(ConsumerOptions<TKey, TValue> options) =>
        options with
        {
            FetchWaitMax = Get("fetch.max.wait.ms", options.FetchWaitMax),
            FetchBytesMax = Get("fetch.max.bytes", options.FetchBytesMax),
            PartitionBytesMax = Get("max.partition.fetch.bytes", options.PartitionBytesMax),
            InstanceId = Get("group.instance.id", options.InstanceId),
            SessionTimeout = Get("session.timeout.ms", options.SessionTimeout),
            ProcessingTimeMax = Get("max.poll.interval.ms", options.ProcessingTimeMax),
            CommitInterval = Get("auto.commit.interval.ms", options.CommitInterval),
        };

    private static string JavaNameOf(string name) =>
        name switch
        {
            "request.required.acks" => "acks",
            "queue.buffering.max.ms" => "linger.ms",
            "message.timeout.ms" => "delivery.timeout.ms",
            "message.max.bytes" => "max.request.size",
            "compression.codec" => "compression.type",
            "fetch.wait.max.ms" => "fetch.max.wait.ms",
            "fetch.message.max.bytes" => "max.partition.fetch.bytes",
            _ => name,
        };

    private static string HintFor(string name) =>
        name.Split('.') switch
        {
            ["bootstrap", "servers"] or ["brokers"] => "Use --bootstrap-servers.",
            ["security" or "ssl" or "tls" or "sasl" or "user" or "pass", ..] =>
                "Use --tls, --tls-ca, --sasl-user and --sasl-password-file.",
            ["group", "id"] => "Use --group.",
            ["auto", "offset", "reset"] => "Use --from.",
            ["isolation", "level"] => "Use --isolation.",
            ["enable", "idempotence"] => "The producer is always idempotent.",
            _ => Spelling.Closest(name, Parsers.Keys) is { } near ? $"Did you mean {near}?" : $"The names are {Names}.",
        };

    private static string ParseName(string text) =>
        text.Length is > 0 and <= 249 ? text : throw new FormatException("1 to 249 characters");

    private static Func<string, object> Duration(long min = 1) =>
        text =>
            Units.TryParseMilliseconds(text, out var milliseconds)
            && milliseconds >= min
            && milliseconds <= 24 * TimeSpan.MillisecondsPerDay
                ? TimeSpan.FromMilliseconds(milliseconds)
                : throw new FormatException($"milliseconds or a duration with a unit, from {min}ms to 24d");

    private static Func<string, object> Size(int max = SizeMax) =>
        text =>
            Values.ParseSize(text) is > 0 and var bytes && bytes <= max
                ? (int)bytes
                : throw new FormatException($"from 1 byte to {DisplayFormat.Bytes(max)}");

    private T Get<T>(string name, T otherwise) => _values.TryGetValue(name, out var value) ? (T)value : otherwise;
}
