using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Records;
using RaftLog.Schemas;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Converts the keys and values that have a registered schema to and from JSON.</summary>
internal static class TypedRecords
{
    /// <summary>
    /// The records of a page that follow after this much JSON, or after the timeout, are not decoded.
    /// </summary>
    private const int JsonBytesMax = 8 << 20;

    private static readonly TimeSpan DecodeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds the JSON to a page. A registry failure leaves the remaining records undecoded.</summary>
    internal static async Task<RecordPage> DecodeAsync(ApiRequest request, RecordPage page)
    {
        if (!request.Image.TryGetTopic(TopicNames.Schemas, out _))
            return page;
        using var timeout = new CancellationTokenSource(DecodeTimeout, request.Services.Time);
        var transcoder = new RecordTranscoder(path => SchemaResource.GetAsync(request, path, timeout.Token));
        var (records, gaps, bytesLeft) = (new List<StoredRecord>(), page.Missing.ToHashSet(), JsonBytesMax);
        foreach (var record in page.Items)
            records.Add(
                record with
                {
                    Key = await WithJsonAsync(record, record.Key, isKey: true),
                    Value = await WithJsonAsync(record, record.Value, isKey: false),
                }
            );
        return page with { Items = records, Missing = [.. gaps] };

        async Task<StoredBytes?> WithJsonAsync(StoredRecord record, StoredBytes? bytes, bool isKey)
        {
            try
            {
                timeout.Token.ThrowIfCancellationRequested();
                var header = record.Headers.LastOrDefault(each =>
                    Ascii.Equals(each.Key.Base64, SchemaFraming.HeaderOf(isKey))
                );
                if (
                    bytes is null
                    || bytesLeft < 0
                    || await transcoder.DecodeAsync(bytes.Base64, header?.Value?.Base64) is not { } decoded
                )
                    return bytes;
                var problem =
                    bytes.IsTruncated || (bytesLeft -= decoded.Json?.Length ?? 0) < 0
                        ? "The data is too large to decode here."
                        : decoded.Problem;
                return bytes with
                {
                    Decoded = new(
                        decoded.Id.ToString(),
                        decoded.Type,
                        problem is null ? Encoding.UTF8.GetString(decoded.Json ?? []) : null,
                        problem
                    ),
                };
            }
            catch (Exception e) when (e is ApiException or SchemaException or OperationCanceledException)
            {
                gaps.Add(
                    new Gap(
                        null,
                        $"Some records are not decoded. {(e is OperationCanceledException ? "The schema registry did not respond in time." : e.Message)}"
                    )
                );
                return bytes;
            }
        }
    }

    /// <summary>Encodes the key and the value if they name a subject.</summary>
    internal static async Task<NewRecord> EncodeAsync(ApiRequest request, NewRecord record) =>
        record with
        {
            Key = await EncodeAsync(request, record.Key, record.KeySubject),
            Value = await EncodeAsync(request, record.Value, record.ValueSubject),
        };

    private static async Task<NewBytes?> EncodeAsync(ApiRequest request, NewBytes? given, string? subject)
    {
        if (given is null || subject is null)
            return given;
        if (given is not { Text: { } json, Base64: null })
            throw ApiException.Invalid("A key or value with a subject must have its JSON in text.");
        try
        {
            var encode = await new RecordTranscoder(path =>
                SchemaResource.GetAsync(request, path, request.Aborted)
            ).CreateEncoderAsync(subject, version: null, message: null)
                ?? throw SchemaResource.NotFound($"subject '{subject}'");
            return new(Base64: encode(Encoding.UTF8.GetBytes(json)));
        }
        catch (SchemaException e)
        {
            throw ApiException.Invalid($"The JSON does not match subject '{subject}': {e.Message}.");
        }
    }
}
