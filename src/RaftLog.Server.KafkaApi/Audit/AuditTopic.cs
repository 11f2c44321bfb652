using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>
/// Writes audit events to a topic as JSON, in the background. While the topic is unavailable, events wait in a bounded
/// queue. Events that do not fit are counted, and appear only in the broker's log. Retries can duplicate an event.
/// </summary>
internal sealed class AuditTopic : IAsyncDisposable
{
    /// <summary>The queue's capacity: about 10 MB at the maximum event size.</summary>
    internal const int EventsMax = 4096;

    private const int BatchMax = 100;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The time allowed for writing queued events at shutdown.</summary>
    internal static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Channel<InternalRecord> _queue = Channel.CreateBounded<InternalRecord>(
        new BoundedChannelOptions(EventsMax) { SingleReader = true }
    );
    private readonly TimeoutSource _stopping;
    private readonly string _name;
    private readonly IClusterMetadata _cluster;
    private readonly InternalProducer _records;
    private readonly Action _dropped;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _writing;
    private string? _problem;

    /// <param name="cluster">Creates the topic if needed.</param>
    /// <param name="records">Produces the records.</param>
    /// <param name="dropped">Called for each dropped event, for metrics.</param>
    /// <param name="time">The broker's clock.</param>
    /// <param name="logger">Logs write failures.</param>
    internal AuditTopic(
        string name,
        IClusterMetadata cluster,
        InternalProducer records,
        Action dropped,
        TimeProvider time,
        ILogger logger
    )
    {
        (_name, _cluster, _records, _dropped, _time, _logger) = (name, cluster, records, dropped, time, logger);
        _stopping = new(Timeout.InfiniteTimeSpan, time);
        _writing = Task.Run(WriteAllAsync);
    }

    /// <summary>Queues an event. Never blocks.</summary>
    /// <param name="isChange">
    /// False for events that any client can trigger at will. They may fill only half of the queue.
    /// </param>
    internal void Add(AuditEvent auditEvent, bool isChange = true)
    {
        var now = _time.GetUtcNow();
        var hasRoom = isChange || _queue.Reader.Count < EventsMax / 2;
        if (
            hasRoom && _queue.Writer.TryWrite(new InternalRecord(now.ToUnixTimeMilliseconds(), Encode(auditEvent, now)))
        )
            return;
        _dropped();
        Log.AuditDropped(_logger, _name, EventsMax);
    }

    /// <summary>Writes the queued events, with a short timeout.</summary>
    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        _stopping.Restart(ShutdownTimeout);
        await _writing;
    }

    private byte[] Encode(AuditEvent auditEvent, DateTimeOffset at)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output, Options))
        {
            json.WriteStartObject();
            json.WriteString("time", at.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
            json.WriteNumber("node", _cluster.SelfId.Value);
            json.WriteString("principal", auditEvent.Principal);
            json.WriteString("address", auditEvent.Address.ToString());
            json.WriteString("listener", auditEvent.Listener);
            json.WriteString("clientId", auditEvent.ClientId);
            json.WriteString("action", auditEvent.Action);
            json.WriteString("resource", auditEvent.Resource);
            json.WriteString("change", auditEvent.Change);
            json.WriteString("outcome", auditEvent.Outcome.ToString());
            json.WriteEndObject();
        }

        return output.ToArray();
    }

    private async Task WriteAllAsync()
    {
        var batch = new List<InternalRecord>(BatchMax);
        try
        {
            while (await _queue.Reader.WaitToReadAsync(_stopping.Token))
            {
                while (batch.Count < BatchMax && _queue.Reader.TryRead(out var next))
                    batch.Add(next);
                while (!await TryWriteAsync(batch))
                    await Task.Delay(RetryBackoff, _time, _stopping.Token);
                batch.Clear();
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The broker is stopping. The unwritten events are still in the broker's log.
            for (var left = batch.Count + _queue.Reader.Count; left > 0; left--)
                _dropped();
        }
    }

    private async Task<bool> TryWriteAsync(List<InternalRecord> batch)
    {
        using var attempt = new CancellationTokenSource(AttemptTimeout, _time);
        using var stop = _stopping.Token.Register(attempt.Cancel);
        string? problem;
        try
        {
            problem = await FindProblemAsync(attempt.Token) ?? await _records.AppendAsync(_name, batch, attempt.Token);
        }
#pragma warning disable CA1031 // Exception boundary: after any failure, the events wait for the next attempt.
        catch (Exception e) when (!_stopping.IsCancellationRequested)
#pragma warning restore CA1031
        {
            problem = e.Message;
        }

        if (problem is not null && problem != _problem)
            Log.AuditWaits(_logger, _name, problem);
        _problem = problem;
        return problem is null;
    }

    /// <summary>Creates the topic if it is missing. Returns the reason that it is unusable, or null.</summary>
    private async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (!_cluster.Image.TryGetTopic(_name, out var topic))
        {
            var results = await _cluster.AutoCreateAsync(
                [_name],
                TopicChangeLogger.InternalRequester,
                created: null,
                cancellationToken
            );
            var result = results.GetValueOrDefault(_name);
            if (!_cluster.Image.TryGetTopic(_name, out topic))
                return result?.Error == Protocol.ErrorCode.UnknownTopicOrPartition
                    ? "the topic does not exist, and automatic topic creation is disabled; create the topic"
                    : $"the topic does not exist and cannot be created: {result?.Message ?? result?.Error.ToString()}";
        }

        // A compacted topic does not accept records without keys.
        return _cluster.Configs.TopicSettings(_cluster.Image, topic).CleanupPolicy.HasFlag(CleanupPolicy.Compact)
            ? "the topic is compacted, but audit events have no keys"
            : null;
    }
}
