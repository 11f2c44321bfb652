using System.Diagnostics;
using RaftLog.Configs;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Server.Tests.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>
/// Real brokers with one transaction coordinator. Requests are retried on each broker in turn until a response is not
/// retriable.
/// </summary>
internal sealed class TransactionCluster(BrokerCluster nodes) : IAsyncDisposable
{
    internal BrokerCluster Nodes => nodes;

    internal static async Task<TransactionCluster> StartAsync(int brokers)
    {
        var cluster = new TransactionCluster(new BrokerCluster(brokers));
        await Task.WhenAll(Enumerable.Range(1, brokers).Select(cluster.StartBrokerAsync));
        return cluster;
    }

    internal static ErrorCode ErrorIn(IWireMessage response) =>
        ResponseInspector.CodesIn(response).FirstOrDefault(static error => error != ErrorCode.None);

    internal Task StartBrokerAsync(int id) =>
        nodes
            .StartAsync(id, static options =>
            {
                options.TopicDefaults["log.cleaner.backoff.ms"] = "100";
                options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "1";
                options.Transactions[BrokerConfigs.TransactionStateLogNumPartitions] = "1";
                options.Transactions[BrokerConfigs.TransactionMaxTimeoutMs] = $"{TransactionRequests.LongMs}";
            })
            .WaitAsync(BrokerCluster.WaitTimeout);

    /// <summary>Creates a topic of one partition on these brokers.</summary>
    internal async Task CreateAsync(string topic, params int[] brokers)
    {
        var request = AdminRequests.Create(
            new CreateTopicsRequest.CreatableTopic
            {
                Name = topic,
                NumPartitions = -1,
                ReplicationFactor = -1,
                Assignments = [new() { BrokerIds = [.. brokers] }],
            }
        );
        await RoundTripAsync<CreateTopicsResponse>(request, 7, static response =>
            ErrorIn(response) is ErrorCode.None or ErrorCode.TopicAlreadyExists
        );
    }

    /// <summary>The current coordinator's broker id, which may already be stale.</summary>
    internal async Task<int> CoordinatorAsync() =>
        (await RoundTripAsync<FindCoordinatorResponse>(TransactionRequests.Find("any"), 4)).Coordinators[0].NodeId;

    internal async Task<TResponse> RoundTripAsync<TResponse>(
        IWireMessage request,
        short version,
        Func<TResponse, bool>? isFinal = null
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (true)
        {
            foreach (var broker in nodes.Brokers)
            {
                using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
                var response = (TResponse)await client.RoundTripAsync(TResponse.Api, request, version);
                if (isFinal?.Invoke(response) ?? !ErrorIn(response).IsRetriable())
                    return response;
                Assert.True(
                    clock.Elapsed < BrokerCluster.WaitTimeout,
                    $"No final answer to {TResponse.Api}; the last was {ErrorIn(response)}."
                );
            }

            await timer.WaitForNextTickAsync();
        }
    }

    internal async Task<ErrorCode> ErrorAsync<TResponse>(IWireMessage request, short version)
        where TResponse : class, IKafkaMessage<TResponse> => ErrorIn(await RoundTripAsync<TResponse>(request, version));

    /// <summary>
    /// The values of a topic once no transaction is open in it; those that began an aborted transaction are in
    /// brackets.
    /// </summary>
    internal async Task<string> SettledAsync(string topic)
    {
        var request = Batches.Fetch(topic, 0, 0);
        request.IsolationLevel = 1;
        var read = (
            await RoundTripAsync<FetchResponse>(request, 10, static response =>
                response.Only() is { ErrorCode: ErrorCode.None, HighWatermark: >= 0 } row
                && row.LastStableOffset == row.HighWatermark
            )
        ).Only();
        var values = read.Values()
            .Select(
                (value, offset) =>
                    read.AbortedTransactions?.Exists(aborted => aborted.FirstOffset == offset) == true
                        ? $"({value})"
                        : value
            );

        // A marker's value begins with its version, 0.
        return string.Join(' ', values.Where(static value => value[0] != '\0'));
    }

    public ValueTask DisposeAsync() => nodes.DisposeAsync();
}
