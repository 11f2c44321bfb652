using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Configs;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Security.Audit;

/// <summary>
/// Writes audit events to a topic as JSON, in the background. While the topic is unavailable, events wait in a bounded queue; overflow is counted and
/// appears only in the log. Retries can duplicate an event.
/// </summary>
internal sealed class AuditTopic : IAsyncDisposable
{
    /// <summary>The queue's capacity: about 10 MB at the maximum event size.</summary>
    internal const int EventsMax = 4096;

    private const int BatchMax = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(30);

    /// <summary>The time allowed for writing queued events at shutdown.</summary>
    private static readonly TimeSpan LastChance = TimeSpan.FromSeconds(2);

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Channel<InternalRecord> _waiting = Channel.CreateBounded<InternalRecord>(new BoundedChannelOptions(EventsMax) { SingleReader = true });
    private readonly CancellationTokenSource _end = new();
    private readonly string _name;
    private readonly IClusterMetadata _cluster;
    private readonly InternalProducer _records;
    private readonly Action _dropped;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _writing;
    private string? _problem;

    /// <param name="name">The topic.</param>
    /// <param name="cluster">Creates the topic if needed.</param>
    /// <param name="records">Produces the records.</param>
    /// <param name="dropped">Called for each dropped event, for metrics.</param>
    /// <param name="time">The broker's clock.</param>
    /// <param name="logger">Logs write failures.</param>
    internal AuditTopic(string name, IClusterMetadata cluster, InternalProducer records, Action dropped, TimeProvider time, ILogger logger)
    {
        (_name, _cluster, _records, _dropped, _time, _logger) = (name, cluster, records, dropped, time, logger);
        _writing = Task.Run(WriteAllAsync);
    }

    /// <summary>Queues an event. Never blocks.</summary>
    /// <param name="told">The event.</param>
    /// <param name="isChange">False for events that any client can trigger at will. They may fill only half of the queue.</param>
    internal void Add(AuditEvent told, bool isChange = true)
    {
        var now = _time.GetUtcNow();
        var hasRoom = isChange || _waiting.Reader.Count < EventsMax / 2;
        if (hasRoom && _waiting.Writer.TryWrite(new InternalRecord(now.ToUnixTimeMilliseconds(), Encode(told, now)))) return;
        _dropped();
        Log.AuditDropped(_logger, _name, EventsMax);
    }

    /// <summary>Writes the queued events, with a short timeout.</summary>
    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.TryComplete();
        _end.CancelAfter(LastChance);
        await _writing;
    }

    private byte[] Encode(AuditEvent told, DateTimeOffset at)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output, Options))
        {
            json.WriteStartObject();
            json.WriteString("time", at.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
            json.WriteNumber("node", _cluster.SelfId.Value);
            json.WriteString("principal", told.Principal);
            json.WriteString("address", told.Address.ToString());
            json.WriteString("listener", told.Listener);
            json.WriteString("clientId", told.ClientId);
            json.WriteString("action", told.Action);
            json.WriteString("resource", told.Resource);
            json.WriteString("change", told.Change);
            json.WriteString("outcome", told.Outcome.ToString());
            json.WriteEndObject();
        }

        return output.ToArray();
    }

    private async Task WriteAllAsync()
    {
        var batch = new List<InternalRecord>(BatchMax);
        try
        {
            while (await _waiting.Reader.WaitToReadAsync(_end.Token))
            {
                while (batch.Count < BatchMax && _waiting.Reader.TryRead(out var next)) batch.Add(next);
                while (!await TryWriteAsync(batch)) await Task.Delay(Pause, _time, _end.Token);
                batch.Clear();
            }
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            // The broker is stopping. The unwritten events are still in the log.
            for (var left = batch.Count + _waiting.Reader.Count; left > 0; left--) _dropped();
        }
    }

    private async Task<bool> TryWriteAsync(List<InternalRecord> batch)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
        attempt.CancelAfter(AttemptMax);
        string? problem;
        try
        {
            problem = await FindProblemAsync(attempt.Token) ?? await _records.AppendAsync(_name, batch, attempt.Token);
        }
#pragma warning disable CA1031 // Exception boundary: after any failure, the events wait for the next attempt.
        catch (Exception e) when (!_end.IsCancellationRequested)
#pragma warning restore CA1031
        {
            problem = e.Message;
        }

        if (problem is not null && problem != _problem) Log.AuditWaits(_logger, _name, problem);
        _problem = problem;
        return problem is null;
    }

    /// <summary>Creates the topic if it is missing. Returns the reason that it is unusable, or null.</summary>
    private async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (!_cluster.Image.TryGetTopic(_name, out var topic))
        {
            var results = await _cluster.AutoCreateAsync([_name], TopicChangeLogger.Ourselves, created: null, cancellationToken);
            return results.TryGetValue(_name, out var result) && result.Error != Protocol.ErrorCode.None ? $"the topic does not exist and cannot be created: {result.Message ?? result.Error.ToString()}" : null;
        }

        // A compacted topic does not accept records without keys.
        return _cluster.Configs.TopicSettings(_cluster.Image, topic).CleanupPolicy.HasFlag(CleanupPolicy.Compact) ? "the topic is compacted, but audit events have no keys" : null;
    }
}
