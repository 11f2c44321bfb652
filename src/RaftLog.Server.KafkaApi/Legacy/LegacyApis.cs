using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>
/// Serves the versions that Kafka 4 has removed. Each request is translated to the oldest current version, so neither
/// the handlers nor other brokers see a legacy version (ADR 0050).
/// </summary>
internal sealed partial class LegacyApis(
    LegacyProduce produce,
    LegacyFetch fetch,
    IRequestMetrics metrics,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Returns the row with a handler for its legacy versions, if it has any.</summary>
    internal ServedApi AddTo(ServedApi api) =>
        api.CurrentVersions == MessageTable.Get(api.Key).Versions
            ? api
            : api with
            {
                LegacyHandler = new Handler(this, api, metrics, time, logger),
            };

    private static async Task<IWireMessage?> DescribeConfigsAsync(LegacyRequest legacy, DescribeConfigsRequest request)
    {
        var response = (DescribeConfigsResponse?)await legacy.RunAsync(request);
        foreach (var config in response?.Results.SelectMany(static result => result.Configs) ?? [])
            config.IsDefault = config.ConfigSource == (sbyte)ConfigSource.Default;
        return response;
    }

    [LoggerMessage(
        5033,
        LogLevel.Warning,
        "The legacy consumer {Client} keeps its offsets in ZooKeeper, so it can neither commit nor fetch them. Configure it to store offsets in Kafka."
    )]
    private static partial void UsesZooKeeper(ILogger logger, ClientIdentity client);

    private void Start(LegacyRequest legacy, IWireMessage request)
    {
        switch (request)
        {
            case ProduceRequest records:
                produce.Start(legacy, records);
                break;
            case FetchRequest partitions:
                legacy.RespondWith(fetch.RunAsync(legacy, partitions));
                break;
            case ListOffsetsRequest timestamps:
                legacy.RespondWith(LegacyListOffsets.RunAsync(legacy, timestamps));
                break;
            case DescribeConfigsRequest resources:
                legacy.RespondWith(DescribeConfigsAsync(legacy, resources));
                break;
            case OffsetCommitRequest or OffsetFetchRequest when legacy.Context.Version == 0:
                // As in Kafka 3 without ZooKeeper. A consumer that needs no offsets can continue after the error.
                UsesZooKeeper(logger, legacy.Context.Client);
                legacy.RespondWith(
                    Task.FromResult(
                        legacy.Handler.BuildErrorResponse(legacy.Context, request, ErrorCode.UnsupportedVersion)
                    )
                );
                break;
            default:
                // The other APIs have only gained fields, whose defaults have the legacy meaning.
                legacy.RespondWith(legacy.RunAsync(request));
                break;
        }
    }

    private sealed class Handler(
        LegacyApis apis,
        ServedApi api,
        IRequestMetrics metrics,
        TimeProvider time,
        ILogger logger
    ) : IRequestHandler
    {
        public void Handle(RequestContext context, IWireMessage request)
        {
            metrics.LegacyRequestReceived(ClientName.Of(context));
            apis.Start(new LegacyRequest(api, context, request, time, logger), request);
        }

        public IWireMessage? BuildErrorResponse(RequestContext context, IWireMessage request, ErrorCode error) =>
            api.Handler.BuildErrorResponse(context, request, error);
    }
}
