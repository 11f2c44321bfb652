using System.Buffers;
using System.Net;
using System.Net.Sockets;
using RaftLog.Client;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Testing.Tests;

/// <summary>One client that is cut off from one broker.</summary>
public sealed class CutOffTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_disconnected_client_loses_only_the_named_APIs_until_it_is_healed()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        broker.Faults.DisconnectClient("cut", "CreateTopics");
        broker.Faults.LoseNextAnswer("CreateTopics");

        Assert.False(await RespondsAsync(broker, "cut", ApiKey.CreateTopics, Creation()));
        Assert.True(await RespondsAsync(broker, "cut", ApiKey.Metadata, new MetadataRequest()));
        Assert.Equal(1, broker.Faults.CountLeft("CreateTopics"));
        await using var other = new RaftLogClient(broker.BootstrapServers);
        Assert.Empty(await other.Admin.ListTopicsAsync(Ct).ToListAsync(Ct));

        await broker.Faults.HealAsync();

        Assert.True(await RespondsAsync(broker, "cut", ApiKey.CreateTopics, Creation()));

        static CreateTopicsRequest Creation() =>
            new()
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            };
    }

    [Fact]
    public async Task A_client_is_cut_off_from_one_broker_of_a_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2, cancellationToken: Ct);

        cluster[1].Faults.DisconnectClient("cut");

        Assert.False(await RespondsAsync(cluster[1], "cut", ApiKey.Metadata, new MetadataRequest()));
        Assert.True(await RespondsAsync(cluster[1], "other", ApiKey.Metadata, new MetadataRequest()));
        Assert.True(await RespondsAsync(cluster[2], "cut", ApiKey.Metadata, new MetadataRequest()));
    }

    [Fact]
    public async Task A_silenced_connection_stays_open_until_the_client_is_healed()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        broker.Faults.SilenceClient("cut", "Metadata");
        using var socket = await SendAsync(broker, "cut", ApiKey.Metadata, new MetadataRequest());
        var response = ReceivesAsync(socket);
        await AwaitHandlingAsync(broker, socket);

        Assert.False(response.IsCompleted);

        broker.Faults.HealClient("cut");

        Assert.False(await response);
        Assert.True(await RespondsAsync(broker, "cut", ApiKey.Metadata, new MetadataRequest()));
    }

    [Fact]
    public async Task A_waiting_fetch_gets_no_response_and_does_not_keep_the_broker_from_restarting()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Ct);
        var fetch = new FetchRequest
        {
            MaxWaitMs = 60_000,
            MinBytes = 1,
            Topics = [new() { Topic = "orders", Partitions = [new() { PartitionMaxBytes = 1000 }] }],
        };
        using var socket = await SendAsync(broker, "cut", ApiKey.Fetch, fetch);
        await AwaitHandlingAsync(broker, socket);

        broker.Faults.SilenceClient("cut");
        await broker.SendAsync("orders", "unseen");
        await broker.CrashAsync();
        await broker.StartAgainAsync(Ct);

        Assert.False(await ReceivesAsync(socket));
        Assert.Equal(["unseen"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_producer_that_was_cut_off_delivers_its_record_once()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Ct);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = broker.BootstrapServers, ClientId = "cut" }
        );
        broker.Faults.SilenceClient("cut", "Produce");
        var delivery = await client.CreateProducer<string, string>().EnqueueAsync("orders", "key", "late", ct: Ct);
        await broker.SendAsync("orders", "early");

        broker.Faults.HealClient("cut");
        await delivery;

        Assert.Equal(["early", "late"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_misspelt_API_is_refused()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);

        var rejection = Assert.Throws<ArgumentException>(() => broker.Faults.SilenceClient("cut", "Hartbeat"));

        Assert.Contains("Did you mean 'Heartbeat'?", rejection.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Waits until the broker has dispatched the earlier requests of a connection, by sending one behind them that uses
    /// up a fault.
    /// </summary>
    private static async Task AwaitHandlingAsync(EmbeddedBroker broker, Socket socket)
    {
        broker.Faults.DelayNext("ListGroups", TimeSpan.Zero);
        await socket.SendAsync(Encode("cut", ApiKey.ListGroups, new ListGroupsRequest()), Ct);
        await Waiting.UntilAsync(() => broker.Faults.CountLeft("ListGroups") == 0);
    }

    private static async Task<bool> RespondsAsync(
        EmbeddedBroker broker,
        string clientId,
        ApiKey api,
        IWireMessage request
    )
    {
        using var socket = await SendAsync(broker, clientId, api, request);
        return await ReceivesAsync(socket);
    }

    private static async Task<Socket> SendAsync(
        EmbeddedBroker broker,
        string clientId,
        ApiKey api,
        IWireMessage request
    )
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPEndPoint.Parse(broker.BootstrapServers), Ct);
        await socket.SendAsync(Encode(clientId, api, request), Ct);
        return socket;
    }

    private static ReadOnlyMemory<byte> Encode(string clientId, ApiKey api, IWireMessage request)
    {
        var frame = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteRequest(frame, api, version: 4, correlationId: 1, clientId, request);
        return frame.WrittenMemory;
    }

    /// <summary>True when a response begins, false when the connection ends.</summary>
    private static async Task<bool> ReceivesAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[1], Ct) > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
