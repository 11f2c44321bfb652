using System.Text;
using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Records;
using RaftLog.Schemas;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Converts the keys and values that have a registered schema to JSON, for one request. A failure leaves the data
/// undecoded, and is reported as a gap.
/// </summary>
internal sealed class TypedRecordDecoder
{
    private const int JsonBytesMax = 8 << 20;

    /// <summary>The time that a request may spend on waiting for the registry.</summary>
    private static readonly TimeSpan LookupTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>A page ends much earlier, unless a single batch takes this long.</summary>
    private static readonly TimeSpan TotalTimeMax = TimeSpan.FromSeconds(15);

    private readonly ApiRequest _request;
    private readonly long _started;
    private readonly RecordTranscoder _transcoder;
    private TimeSpan _lookupTime;

    private TypedRecordDecoder(ApiRequest request, bool withDefaults) =>
        (_request, _transcoder, _started) = (
            request,
            new(GetAsync) { WithDefaults = withDefaults },
            request.Services.Time.GetTimestamp()
        );

    internal HashSet<Gap> Gaps { get; } = [];

    /// <summary>Returns null if the cluster has no schemas.</summary>
    internal static TypedRecordDecoder? For(ApiRequest request, RecordQuery query) =>
        request.Image.TryGetTopic(TopicNames.Schemas, out _)
            ? new(request, withDefaults: query.Where is not null)
            : null;

    internal static int JsonLengthOf(StoredRecord record) =>
        (record.Key?.Decoded?.Json?.Length ?? 0) + (record.Value?.Decoded?.Json?.Length ?? 0);

    internal async ValueTask<StoredRecord> DecodeAsync(StoredRecord record) =>
        record with
        {
            Key = await DecodeAsync(record, record.Key, isKey: true),
            Value = await DecodeAsync(record, record.Value, isKey: false),
        };

    /// <summary>Returns null if the data has no registered schema, or after a failure.</summary>
    internal async ValueTask<DecodedData?> DecodeAsync(ReadOnlyMemory<byte> data, byte[]? idHeader, bool isKey)
    {
        try
        {
            if (_request.Services.Time.GetElapsedTime(_started) > TotalTimeMax)
                throw new SchemaException("Decoding took too long.");
            return await _transcoder.DecodeAsync(_request.Name, isKey, data, idHeader);
        }
        catch (Exception e) when (e is ApiException or SchemaException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "The schema registry did not respond in time." : e.Message;
            Gaps.Add(new Gap(null, $"Some records are not decoded. {reason}"));
            return null;
        }
    }

    private async ValueTask<StoredBytes?> DecodeAsync(StoredRecord record, StoredBytes? bytes, bool isKey)
    {
        var header = record.Headers.LastOrDefault(each => Ascii.Equals(each.Key.Base64, SchemaFraming.HeaderOf(isKey)));
        if (bytes is null || await DecodeAsync(bytes.Base64, header?.Value?.Base64, isKey) is not { } decoded)
            return bytes;
        var problem =
            bytes.IsTruncated || decoded.Json?.Length > JsonBytesMax
                ? "The data is too large to decode here."
                : decoded.Problem;
        var json = problem is null ? RecordText.Of(Encoding.UTF8.GetString(decoded.Json ?? [])) : null;
        return bytes with
        {
            Decoded = new(decoded.Id.ToString(), decoded.Type, json, problem, json is null ? null : decoded.Warning),
        };
    }

    private async Task<JsonElement?> GetAsync(string path)
    {
        var time = _request.Services.Time;
        var started = time.GetTimestamp();
        using var timeout = new CancellationTokenSource(
            _lookupTime < LookupTimeMax ? LookupTimeMax - _lookupTime : throw new OperationCanceledException(),
            time
        );
        try
        {
            return await SchemaResource.GetAsync(_request, path, timeout.Token);
        }
        finally
        {
            _lookupTime += time.GetElapsedTime(started);
        }
    }
}
