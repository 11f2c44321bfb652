using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>
/// Moves Produce requests that need recompression to the I/O workers. At a high level, compressing one batch takes up
/// to a second, and the socket threads also receive the other brokers' heartbeats.
/// </summary>
/// <remarks>The connection is paused meanwhile, so that later batches cannot overtake the request.</remarks>
internal sealed class RecompressionOffload(
    IClusterMetadata cluster,
    IBlockingThreads blocking,
    ClientQuotas quotas,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>At a default level, smaller requests usually take less time than two thread wake-ups.</summary>
    private const int RecordBytesMin = 8 << 10;

    /// <summary>True if the request has a batch whose topic requires another codec, and that may take long.</summary>
    internal bool IsNeededBy(ProduceRequest request, bool usesTopicIds)
    {
        var bytes = 0L;
        foreach (var topic in request.TopicData)
        {
            foreach (var partition in topic.PartitionData)
                bytes += partition.Records.Length;
        }

        var image = cluster.Image;
        foreach (var requested in request.TopicData)
        {
            var isKnown = usesTopicIds
                ? image.TryGetTopic(requested.TopicId, out var topic)
                : image.TryGetTopic(requested.Name, out topic);
            if (!isKnown)
                continue;
            // topic is not null when isKnown is true.
            var settings = cluster.Configs.TopicSettings(image, topic!);
            if ((bytes >= RecordBytesMin || HasHighLevel(settings)) && NeedsRecompression(requested, settings))
                return true;
        }

        return false;
    }

    /// <summary>Calls <paramref name="produce"/> on an I/O worker, or on this thread if their queue is full.</summary>
    internal void Run(
        IRequestHandler handler,
        RequestContext context,
        ProduceRequest request,
        Action<RequestContext, ProduceRequest> produce
    )
    {
        RetainRecords(context.Frame, request);
        context.PauseReading(true);
        var work = new Work(Execute);
        if (!blocking.TryRun(work))
            work.Execute();

        void Execute()
        {
            try
            {
                var started = time.GetTimestamp();
                produce(context, request);
                if (quotas.AreSet)
                    quotas.RecordRequestTime(context, time.GetElapsedTime(started));
            }
#pragma warning disable CA1031 // The request's exception boundary on the I/O worker.
            catch (Exception e)
#pragma warning restore CA1031
            {
                HandlerFailure.Report(logger, handler, context, request, e);
            }
            finally
            {
                context.Frame?.Release();
                context.PauseReading(false);
            }
        }
    }

    /// <summary>At such a level even a small request is slow, because it may decompress to megabytes.</summary>
    private static bool HasHighLevel(TopicSettings settings)
    {
        var level = settings.Get(TopicConfigs.CompressionType) switch
        {
            TopicCompression.Lz4 => TopicConfigs.CompressionLz4Level,
            TopicCompression.Zstd => TopicConfigs.CompressionZstdLevel,
            _ => null,
        };
        return level is not null && settings.Get(level) > TopicSettings.Default.Get(level);
    }

    private static bool NeedsRecompression(ProduceRequest.TopicProduceData topic, TopicSettings settings)
    {
        if (BatchAdmission.CodecOf(settings.Get(TopicConfigs.CompressionType)) is not { } codec)
            return false;
        foreach (var partition in topic.PartitionData)
        {
            var records = partition.Records.Bytes.Span;
            if (records.Length >= RecordBatchHeader.Bytes && new RecordBatchHeader(records).Codec != codec)
                return true;
        }

        return false;
    }

    /// <summary>Keeps the records valid after the dispatch, which reuses the connection's buffer.</summary>
    private static void RetainRecords(Payload? frame, ProduceRequest request)
    {
        if (frame is not null)
        {
            frame.AddReference();
            return;
        }

        foreach (var partition in request.TopicData.SelectMany(static topic => topic.PartitionData))
        {
            if (!partition.Records.IsNull)
                partition.Records = new ReadOnlyMemory<byte>(partition.Records.Bytes.ToArray());
        }
    }

    private sealed class Work(Action execute) : IThreadPoolWorkItem
    {
        public void Execute() => execute();
    }
}
