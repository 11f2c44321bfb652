using RaftLog.Configs;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Writing;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>
/// Validates a produced batch against its topic's configs and prepares it for appending. The batch is modified only
/// where the topic requires it (docs/internals/architecture.md, The life of a produce).
/// </summary>
internal static class BatchAdmission
{
    private const short ZstdFromVersion = 7;

    /// <summary>Accepts one partition's batch and returns null, or returns the rejection.</summary>
    /// <param name="received">The request's records.</param>
    /// <param name="partition">The target partition.</param>
    /// <param name="settings">The topic's configs.</param>
    /// <param name="version">The version of the request.</param>
    /// <param name="verifier">Verifies transactional batches with their coordinator; null to reject them.</param>
    /// <param name="nowMs">The broker's clock.</param>
    /// <param name="decompressedBytesMax">The maximum size of the decompressed records.</param>
    /// <param name="recordErrorsLeft">The number of additional record errors that the response can include.</param>
    /// <param name="batch">The batch to append, whose payload carries one reference; default when rejected.</param>
    /// <param name="summary">The validator's summary of the batch.</param>
    internal static BatchRejection? Admit(
        in ReceivedRecords received,
        TopicPartition partition,
        TopicSettings settings,
        short version,
        ITransactionVerifier? verifier,
        long nowMs,
        int decompressedBytesMax,
        int recordErrorsLeft,
        out ProducedBatch batch,
        out BatchSummary summary
    )
    {
        (batch, summary) = (default, default);
        var records = received.Bytes;
        // Such a batch would block all later entries. The limit also applies to a sole replica, which may get peers.
        if (records.Length > PeerTransportOptions.EntryBytesMax)
            return new BatchRejection(
                ErrorCode.MessageTooLarge,
                $"The record batch has {records.Length} bytes, which exceeds the limit of {PeerTransportOptions.EntryBytesMax} for replication between brokers. Send smaller batches."
            );

        var rules = RulesOf(settings, version, allowTransactional: verifier is not null, nowMs, decompressedBytesMax);
        var result = BatchValidator.Validate(records, rules, out summary);
        if (result != BatchValidationResult.Valid)
            return BatchRejection.Of(result, records, rules, partition, recordErrorsLeft);

        if (
            settings.Get(TopicConfigs.ShareSchedulingEnable)
            && ScheduledRecords.Check(records, settings, nowMs, decompressedBytesMax) is { } unschedulable
        )
            return unschedulable;

        var rejection = KeepOrRecompress(received, settings, summary, rules, partition, out var payload);
        if (rejection is not null)
            return rejection;
        // payload is not null: KeepOrRecompress returned no rejection.
        var storedBytes = payload!.Length;

        // Kafka checks only the stored size. The log can also hold a batch that recompression has enlarged.
        if (Math.Min(records.Length, storedBytes) > settings.Get(TopicConfigs.SegmentBytes))
        {
            payload.Release();
            return new BatchRejection(
                ErrorCode.RecordListTooLarge,
                $"The record batch has {storedBytes} bytes, which exceeds the topic's segment size of {settings.Get(TopicConfigs.SegmentBytes)} (segment.bytes)."
            );
        }

        if (summary.MaxTimestampNeedsRepair)
            RecordBatch.RepairMaxTimestamp(payload.Span, summary.MaxTimestamp);
        batch = new ProducedBatch
        {
            Payload = payload,
            RecordSpan = summary.LastOffsetDelta + 1,
            ProducerId = summary.ProducerId,
            ProducerEpoch = summary.ProducerEpoch,
            BaseSequence = summary.BaseSequence,
            IsTransactional = summary.IsTransactional,
            Verifier = summary.IsTransactional ? verifier : null,
            UsesLogAppendTime = settings.Get(TopicConfigs.MessageTimestampType) == TopicTimestampType.LogAppendTime,
        };
        return null;
    }

    private static BatchValidationRules RulesOf(
        TopicSettings settings,
        short version,
        bool allowTransactional,
        long nowMs,
        int decompressedBytesMax
    ) =>
        new()
        {
            BatchBytesMax = settings.Get(TopicConfigs.MaxMessageBytes),
            DecompressedBytesMax = decompressedBytesMax,
            RequireKeys = settings.CleanupPolicy.HasFlag(CleanupPolicy.Compact),
            TimestampType =
                settings.Get(TopicConfigs.MessageTimestampType) == TopicTimestampType.LogAppendTime
                    ? TimestampType.LogAppendTime
                    : TimestampType.CreateTime,
            NowMs = nowMs,
            TimestampBeforeMaxMs = settings.Get(TopicConfigs.MessageTimestampBeforeMaxMs),
            TimestampAfterMaxMs = settings.Get(TopicConfigs.MessageTimestampAfterMaxMs),
            AllowTransactional = allowTransactional,
            AllowZstd = version >= ZstdFromVersion,
        };

    private static BatchRejection? KeepOrRecompress(
        in ReceivedRecords received,
        TopicSettings settings,
        in BatchSummary summary,
        in BatchValidationRules rules,
        TopicPartition partition,
        out Payload? payload
    )
    {
        if (CodecOf(settings.Get(TopicConfigs.CompressionType)) is not { } codec || codec == summary.Codec)
        {
            payload = received.ToPayload();
            return null;
        }

        var fault = RecordBatch.Recompress(
            received.Bytes,
            codec,
            LevelOf(settings),
            rules.DecompressedBytesMax,
            received.Payloads,
            out payload
        );
        if (fault != RecordFault.None)
            return BatchRejection.Of(
                BatchValidationResult.CompressionInvalid,
                received.Bytes,
                rules,
                partition,
                recordErrorsLeft: 0
            );
        // payload is not null: recompression succeeded.
        if (payload!.Length <= settings.Get(TopicConfigs.MaxMessageBytes))
            return null;

        // max.message.bytes applies to the recompressed batch.
        var bytes = payload.Length;
        payload.Release();
        payload = null;
        return new BatchRejection(
            ErrorCode.MessageTooLarge,
            $"The record batch has {bytes} bytes after recompression (compression.type, {codec}), which exceeds the topic's limit of {settings.Get(TopicConfigs.MaxMessageBytes)} (max.message.bytes)."
        );
    }

    /// <summary>The codec that a topic requires; null if it keeps the producer's codec.</summary>
    internal static CompressionCodec? CodecOf(TopicCompression compression) =>
        compression switch
        {
            TopicCompression.Producer => null,
            TopicCompression.Uncompressed => CompressionCodec.None,
            TopicCompression.Gzip => CompressionCodec.Gzip,
            TopicCompression.Snappy => CompressionCodec.Snappy,
            TopicCompression.Lz4 => CompressionCodec.Lz4,
            TopicCompression.Zstd => CompressionCodec.Zstd,
            _ => throw new InvariantBrokenException($"Unknown compression.type {compression}."),
        };

    private static int? LevelOf(TopicSettings settings) =>
        settings.Get(TopicConfigs.CompressionType) switch
        {
            TopicCompression.Gzip => settings.Get(TopicConfigs.CompressionGzipLevel) is var level and > 0
                ? level
                : null,
            TopicCompression.Lz4 => settings.Get(TopicConfigs.CompressionLz4Level),
            TopicCompression.Zstd => settings.Get(TopicConfigs.CompressionZstdLevel),
            _ => null,
        };
}
