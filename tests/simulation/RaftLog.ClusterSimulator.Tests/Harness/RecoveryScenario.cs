using System.Net;
using System.Text.Json.Nodes;
using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A cluster with the topic <c>out</c>. Brokers 4 and 5 are lost, and broker 3 survives.</summary>
public abstract class RecoveryScenario
{
    private protected static readonly TopicPartition Output = new("out", 0);
    private protected static readonly TopicPartition Coordinator = new(TopicNames.TransactionState, 0);
    private protected static readonly int[] Doomed = [3, 4, 5];
    private protected static readonly int[] Safe = [1, 2, 3];

    private int _seeds = 3;

    private protected MemoryObjectStore Store { get; } = new();

    private protected bool HasBucket { get; set; }

    private protected Action<BrokerOptions>? Alter { get; set; }

    private protected ScenarioCluster Cluster => field ??= new(_seeds);

    private protected AdminApiClient Api => field ??= new(Cluster.NewClient("operator"));

    /// <summary>Runs <paramref name="beforeEnd"/> once the running replicas have the transaction's record.</summary>
    private protected static Task<bool> RunAsync(
        TransactionalProducer producer,
        string value,
        bool commits,
        Func<Task>? beforeEnd = null
    ) => producer.RunAsync(new[] { value }.ToLookup(static _ => Output), commits, async () =>
        {
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(1));
            await (beforeEnd?.Invoke() ?? Task.CompletedTask);
            return true;
        });

    private protected static Task<bool> HoldOpenAsync(TransactionalProducer producer) =>
        producer.RunAsync(
            Enumerable.Repeat("open", 1).ToLookup(static _ => Output),
            commits: false,
            sendOffsets: static () => Task.FromResult(false)
        );

    private protected async Task<TransactionalProducer> StartAsync(int[] output, int[] coordinator, bool isV2)
    {
        await Task.WhenAll(Enumerable.Range(1, 5).Select(StartBrokerAsync));
        await Cluster.CreateAsync(Output.Topic, output);
        var producer = NewProducer(isV2);
        await producer.InitAsync();
        await Cluster.MoveAsync(Coordinator, coordinator);
        return producer;
    }

    private protected async Task StartStandaloneAsync()
    {
        (HasBucket, _seeds) = (true, 0);
        await StartBrokerAsync(1);
        await Cluster.Operator.CreateTopicAsync(Output.Topic, partitions: 1, replicas: 1);
    }

    private protected Task<ScenarioBroker> StartBrokerAsync(int id)
    {
        Cluster.MachineOf(id).OwnStore = Store;
        return Cluster.StartAsync(id, options =>
        {
            options.Transactions["transaction.state.log.num.partitions"] = "1";
            options.Groups["offsets.topic.num.partitions"] = "1";
            options.TopicDefaults["min.insync.replicas"] = "2";
            options.SchemaRegistry.Port = 8081;
            options.Tiering.Url = HasBucket ? "file:///store" : null;
            Alter?.Invoke(options);
        });
    }

    private protected TransactionalProducer NewProducer(bool isV2) =>
        new(Cluster.NewClient("producer"), "billing", isV2, new Ledger(CurrentWorld));

    private protected async Task<string> LoseBackedUpRecordAsync()
    {
        HasBucket = true;
        await StartAsync(Doomed, Safe, isV2: true);
        await Cluster.ProduceAsync(Output.Topic, "shared");
        await Cluster.StopAsync(3);
        await Cluster.ProduceAsync(Output.Topic, "backed up");
        var backup = await BackUpAsync();
        await Cluster.LoseAsync(4, 5);
        await StartBrokerAsync(3);
        return backup;
    }

    private protected async Task<int?> RegisterAsync(string type)
    {
        var (client, id) = (Cluster.NewClient("registry"), (int?)null);
        var call = new HttpCall(
            "POST",
            $"/subjects/{type}/versions",
            new JsonObject { ["schema"] = $"\"{type}\"" }.ToJsonString()
        );
        await EventuallyAsync(async () =>
            await call.SendAsync(client.Cluster, client.Time) is (HttpStatusCode.OK, var body)
            && (id = (int?)JsonNode.Parse(body)?["id"]) is not null
        );
        return id;
    }

    private protected async Task<string> BackUpAsync()
    {
        BackupReceipt? receipt = null;
        await EventuallyAsync(async () => (receipt = await Api.BackUpAsync()) is { Incomplete: [] });
        return Assert.IsType<string>(receipt?.Id);
    }

    private protected async Task<RestoreReceipt> RestoreAsync(string backup, TopicRestoreRequest request)
    {
        RestoreReceipt? receipt = null;
        await EventuallyAsync(async () => (receipt = await Api.RestoreAsync(backup, request)) is not null);
        return Assert.IsType<RestoreReceipt>(receipt);
    }

    private protected async Task<ElectLeadersResponse.PartitionResult> ElectAsync(
        TopicPartition partition,
        ErrorCode expected = ErrorCode.None,
        Action<ElectLeadersRequest>? alter = null
    )
    {
        var request = RecoverySteps.UncleanElectionOf(partition.Topic);
        alter?.Invoke(request);
        using var client = Cluster[await Cluster.ControllerAsync()].Connect();
        var response = await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
        var result = response.ReplicaElectionResults.Single(each => each.Topic == partition.Topic).PartitionResult[0];
        Assert.True(result.ErrorCode == expected, $"{result.ErrorCode}: {result.ErrorMessage}");
        return result;
    }

    /// <summary>Reads the committed records, once every transaction has ended.</summary>
    private protected async Task<IEnumerable<string>> ReadAsync()
    {
        var records = await new PartitionReader(
            Cluster.NewClient("reader"),
            Output,
            PartitionReader.Earliest
        ).ReadAsync(WaitTimeout);
        Assert.NotNull(records);
        return records.Select(static each => each.Value);
    }
}
