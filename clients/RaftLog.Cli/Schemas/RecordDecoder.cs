using System.Diagnostics;
using System.Text.Json;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Records;
using RaftLog.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary>The key and value of a record as JSON. Each is null if it has no registered schema.</summary>
internal readonly record struct DecodedRecord(DecodedData? Key, DecodedData? Value)
{
    /// <summary>
    /// The fields that <see cref="AddTo"/> adds. The stored bytes keep their fields, for round trips.
    /// </summary>
    internal static readonly string[] Fields = ["keySchemaId", "keyDecoded", "valueSchemaId", "valueDecoded"];

    internal ConsumedRecord<byte[], byte[]> ApplyTo(in ConsumedRecord<byte[], byte[]> record) =>
        record with
        {
            Key = Key?.Json ?? record.Key,
            Value = Value?.Json ?? record.Value,
        };

    internal Row AddTo(Row row) => Add(Add(row, "key", Key), "value", Value);

    private static Row Add(Row row, string name, DecodedData? data)
    {
        if (data is not { Json: { } json, Id: var id })
            return row;
        row.Add(name + "SchemaId", id.Number > 0 ? (Cell)id.Number : id.ToString());
        row.Add(name + "Decoded", Cell.Json(JsonElement.Parse(json, new() { MaxDepth = 2 * SchemaLimits.DepthMax })));
        return row;
    }
}

/// <summary>
/// Decodes consumed records. It looks for the registry only when a record has a schema id. After a registry failure, it
/// uses only the cached schemas until a backoff has passed.
/// </summary>
internal sealed class RecordDecoder(Invocation run, bool isEnabled, bool withDefaults) : IDisposable
{
    private const double BackoffSecondsMax = 60;

    private readonly HashSet<SchemaId> _warnedIds = [];
    private Registry? _registry;
    private RecordTranscoder? _transcoder;
    private long? _failedAt;
    private double _backoffSeconds;
    private bool _hasWarned;

    public void Dispose() => _registry?.Dispose();

    internal async ValueTask<DecodedRecord> DecodeAsync(ConsumedRecord<byte[], byte[]> record) =>
        new(await DecodeAsync(record, isKey: true), await DecodeAsync(record, isKey: false));

    private async ValueTask<DecodedData?> DecodeAsync(ConsumedRecord<byte[], byte[]> record, bool isKey)
    {
        var data = isKey ? record.Key : record.Value;
        var header = record.Headers.GetLast(SchemaFraming.HeaderOf(isKey))?.Value;
        if (!isEnabled || data is null || !SchemaFraming.TryReadId(header ?? data, out var id))
            return null;
        _transcoder ??= new(GetAsync) { WithDefaults = withDefaults };
        if (_failedAt is { } failedAt && Stopwatch.GetElapsedTime(failedAt).TotalSeconds >= _backoffSeconds)
        {
            _failedAt = null;
            _transcoder.ClearFailures();
        }

        DecodedData? decoded = null;
        try
        {
            decoded = await _transcoder.DecodeAsync(record.Topic, isKey, data, header);
            if (decoded?.Problem is { } problem)
                Warn(record, problem);
            else if (decoded?.Warning is { } warning && _warnedIds.Add(id))
                run.Terminal.WriteInfo(
                    $"Record {record.Topic}-{record.Partition}@{record.Offset}, and maybe later records: {warning}"
                );
        }
        catch (Exception e) when (e is CliException or SchemaRegistryException or SchemaException)
        {
            Warn(record, $"{e.Message} {(e as CliException)?.Advice}".TrimEnd());

            // Rethrowing the cached failure for every record of a backoff would slow down the output.
            if (_failedAt is not null && e is not SchemaException)
                _transcoder.ClearFailures();
        }

        return decoded;
    }

    /// <summary>Reports every schema as missing during a backoff.</summary>
    private async Task<JsonElement?> GetAsync(string path)
    {
        if (_failedAt is not null)
            return null;
        var started = Stopwatch.GetTimestamp();
        try
        {
            if ((_registry ??= await Registry.FindAsync(run, run.Connection)) is not { } registry)
            {
                StartBackoff(started);
                return null;
            }

            var response = await registry.TryGetAsync(path);
            _backoffSeconds = 0;
            return response;
        }
        // A denial concerns one schema. Any other failure concerns the whole registry.
        catch (Exception e) when (e is CliException or SchemaRegistryException { Status: not 403 })
        {
            StartBackoff(started);
            throw;
        }
    }

    /// <summary>A request blocks the output, so a slow failure causes a longer backoff.</summary>
    private void StartBackoff(long requestStarted)
    {
        var seconds = Math.Max(_backoffSeconds, Stopwatch.GetElapsedTime(requestStarted).TotalSeconds);
        (_failedAt, _backoffSeconds) = (Stopwatch.GetTimestamp(), Math.Clamp(2 * seconds, 1, BackoffSecondsMax));
    }

    private void Warn(in ConsumedRecord<byte[], byte[]> record, string problem)
    {
        if (!_hasWarned)
            run.Terminal.WriteInfo(
                $"Records that cannot be decoded are printed and searched as stored. The first is {record.Topic}-{record.Partition}@{record.Offset}: {problem}"
            );
        _hasWarned = true;
    }
}
