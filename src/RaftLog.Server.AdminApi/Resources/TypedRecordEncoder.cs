using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Schemas;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Converts the JSON of a new record's key and value with their registered schemas.</summary>
internal static class TypedRecordEncoder
{
    /// <summary>Encodes the key and the value if they have a subject.</summary>
    internal static async Task<NewRecord> EncodeAsync(ApiRequest request, NewRecord record)
    {
        return record with
        {
            Key = await EncodeAsync(
                request,
                record.Key,
                record.KeySubject ?? await FindSubjectAsync(record.Key, "key")
            ),
            Value = await EncodeAsync(
                request,
                record.Value,
                record.ValueSubject ?? await FindSubjectAsync(record.Value, "value")
            ),
        };

        async Task<string?> FindSubjectAsync(NewBytes? given, string part) =>
            record.UseTopicSubjects
            && given?.Text is not null
            && request.Image.TryGetTopic(TopicNames.Schemas, out _)
            && await SchemaResource.GetAsync(request, $"subjects/{request.Name}-{part}/versions", request.Aborted)
                is not null
                ? $"{request.Name}-{part}"
                : null;
    }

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
