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

/// <summary>Decodes consumed records. It looks for the registry only when a record has a schema id.</summary>
internal sealed class RecordDecoder(Invocation run, bool isEnabled) : IDisposable
{
    /// <summary>Binary keys can look like ids. After this many unknown ids, that part is no longer decoded.</summary>
    private const int UnknownIdsMax = 100;

    private readonly HashSet<SchemaId> _unknownKeys = [];
    private readonly HashSet<SchemaId> _unknownValues = [];
    private Registry? _registry;
    private RecordTranscoder? _transcoder;
    private bool _isEnabled = isEnabled;
    private bool _hasWarned;

    public void Dispose() => _registry?.Dispose();

    internal async ValueTask<DecodedRecord> DecodeAsync(ConsumedRecord<byte[], byte[]> record) =>
        new(await DecodeAsync(record, isKey: true), await DecodeAsync(record, isKey: false));

    private async ValueTask<DecodedData?> DecodeAsync(ConsumedRecord<byte[], byte[]> record, bool isKey)
    {
        var (data, unknown) = isKey ? (record.Key, _unknownKeys) : (record.Value, _unknownValues);
        var header = record.Headers.GetLast(SchemaFraming.HeaderOf(isKey))?.Value;
        if (
            !_isEnabled
            || data is null
            || unknown.Count >= UnknownIdsMax
            || !SchemaFraming.TryReadId(header ?? data, out var id)
        )
            return null;
        try
        {
            _registry ??= await Registry.FindAsync(run);
            _isEnabled = _registry is not null;
            var decoded = _registry is null
                ? null
                : await (_transcoder ??= new(_registry.TryGetAsync)).DecodeAsync(data, header);
            if (decoded is null)
                unknown.Add(id);
            else if (decoded.Problem is { } problem)
                Warn(record, problem);
            return decoded;
        }
        catch (Exception e) when (e is CliException or SchemaRegistryException or SchemaException)
        {
            _isEnabled = e is SchemaException or SchemaRegistryException { IsRetriable: false };
            unknown.Add(id);
            Warn(record, $"{e.Message} {(e as CliException)?.Advice}".TrimEnd());
            return null;
        }
    }

    private void Warn(in ConsumedRecord<byte[], byte[]> record, string problem)
    {
        if (!_hasWarned)
            run.Terminal.WriteInfo(
                $"Records that cannot be decoded are printed as stored. The first is {record.Topic}-{record.Partition}@{record.Offset}: {problem}"
            );
        _hasWarned = true;
    }
}
