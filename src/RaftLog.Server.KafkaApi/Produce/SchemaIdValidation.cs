using System.Collections.ObjectModel;
using System.Text;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>The ids and GUIDs of a subject's schemas. Thread-safe.</summary>
internal interface ISubjectIds
{
    /// <summary>Returns the recently fetched ids, or null. Never blocks.</summary>
    IReadOnlySet<SchemaId>? Cached(string subject);

    /// <summary>Returns the current ids, or null if the registry is unavailable.</summary>
    Task<IReadOnlySet<SchemaId>?> FetchAsync(string subject);
}

/// <summary>Produces a batch only if its schema ids are registered for the topic. Null keys and values pass.</summary>
internal sealed class SchemaIdValidation(ISubjectIds subjects, int decompressedBytesMax)
{
    /// <summary>
    /// Takes over the batch's payload, and completes the slot through the partition or with a rejection.
    /// </summary>
    internal void Produce(
        Partition partition,
        TopicSettings settings,
        in ProducedBatch batch,
        AckLevel acks,
        ProduceOperation operation,
        int slot
    )
    {
        var topic = partition.Name.Topic;
        Rule[] rules =
        [
            .. settings.Get(TopicConfigs.KeySchemaValidation)
                ? [CachedRule($"{topic}-key", isKey: true)]
                : Array.Empty<Rule>(),
            .. settings.Get(TopicConfigs.ValueSchemaValidation)
                ? [CachedRule($"{topic}-value", isKey: false)]
                : Array.Empty<Rule>(),
        ];
        if (Check(batch, rules) is null)
            partition.Produce(batch, acks, operation, slot);
        else
            _ = RefreshAndProduceAsync(partition, rules, batch, acks, operation, slot);
    }

    private Rule CachedRule(string subject, bool isKey) =>
        new(subject, isKey, subjects.Cached(subject) ?? ReadOnlySet<SchemaId>.Empty);

    /// <summary>
    /// Asks the registry before rejecting, because a producer sends a record right after registering its schema. The
    /// connection is paused meanwhile, so that later batches cannot overtake this one.
    /// </summary>
    private async Task RefreshAndProduceAsync(
        Partition partition,
        Rule[] stale,
        ProducedBatch batch,
        AckLevel acks,
        ProduceOperation operation,
        int slot
    )
    {
        operation.Paused(slot, isPaused: true);
        try
        {
            var current = await Task.WhenAll(
                stale.Select(async rule =>
                    await subjects.FetchAsync(rule.Subject) is { } ids ? rule with { Ids = ids } : null
                )
            );
            if (current.Contains(null))
            {
                // No leader has this term, so the partition returns a retriable error. It also remembers the
                // producer's sequence number, and rejects the following batches until this batch is retried.
                partition.Produce(batch with { OnlyInTerm = Term.None }, acks, operation, slot);
            }
            else if (Check(batch, [.. current.OfType<Rule>()]) is { } rejection)
            {
                batch.Payload.Release();
                operation.Rejected(slot, rejection);
            }
            else
            {
                partition.Produce(batch, acks, operation, slot);
            }
        }
        finally
        {
            operation.Paused(slot, isPaused: false);
        }
    }

    private BatchRejection? Check(in ProducedBatch batch, Rule[] rules)
    {
        using var reader = new RecordBatchReader(batch.Payload.Span, decompressedBytesMax);
        for (var records = reader.Records; records.MoveNext(); )
        {
            var record = records.Current;
            foreach (var rule in rules)
            {
                if (rule.Check(record) is { } problem)
                    return new(
                        ErrorCode.InvalidRecord,
                        $"Record {record.OffsetDelta} of the batch is rejected. {problem}"
                    )
                    {
                        RecordErrors = [new(record.OffsetDelta, problem)],
                    };
            }
        }

        return reader.Fault == RecordFault.None
            ? null
            : new(ErrorCode.MessageTooLarge, "The batch is too large to decompress for schema id validation.");
    }

    private sealed record Rule(string Subject, bool IsKey, IReadOnlySet<SchemaId> Ids)
    {
        internal string? Check(in RecordView record)
        {
            var data = IsKey ? record.Key : record.Value;
            if (data.IsNull)
                return null;
            foreach (var header in record.Headers)
            {
                if (!header.Value.IsNull && Ascii.Equals(header.Key, SchemaFraming.HeaderOf(IsKey)))
                    data = header.Value;
            }

            var hasId = SchemaFraming.TryReadId(data.Span, out var id);
            if (hasId && Ids.Contains(id))
                return null;
            return $"The {(IsKey ? "key" : "value")} has {(hasId ? $"schema id {id}" : "no schema id")}, but {(IsKey ? TopicConfigs.KeySchemaValidation : TopicConfigs.ValueSchemaValidation)} requires a schema that is registered for subject '{Subject}'.";
        }
    }
}
