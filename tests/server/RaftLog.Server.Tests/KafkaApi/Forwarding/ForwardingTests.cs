using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

namespace RaftLog.Server.Tests.KafkaApi.Forwarding;

/// <summary>
/// One harness is the broker that receives client requests, and another is the controller. Calls between them are
/// serialized.
/// </summary>
public sealed class ForwardingTests
{
    private static readonly PeerIdentity Peer = new(
        new NodeId(7),
        new Guid(7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1),
        Guid.Empty,
        "cluster"
    );

    public static TheoryData<ApiKey, short> Forwarded =>
        AdminHarness.EveryVersion(static row => row.Handler is ControllerHandler);

    [Fact]
    public void Only_controller_requests_are_forwarded()
    {
        using var bench = new AdminHarness();

        Assert.Equal(
            [
                ApiKey.CreateTopics,
                ApiKey.DeleteTopics,
                ApiKey.CreateAcls,
                ApiKey.DeleteAcls,
                ApiKey.AlterConfigs,
                ApiKey.CreatePartitions,
                ApiKey.ElectLeaders,
                ApiKey.IncrementalAlterConfigs,
                ApiKey.AlterPartitionReassignments,
                ApiKey.ListPartitionReassignments,
                ApiKey.AlterClientQuotas,
                ApiKey.AlterUserScramCredentials,
                ApiKey.DescribeQuorum,
                ApiKey.UpdateFeatures,
                ApiKey.UnregisterBroker,
                ApiKey.AddRaftVoter,
                ApiKey.RemoveRaftVoter,
            ],
            bench.Rows.Where(static row => row.Handler is ControllerHandler).Select(static row => row.Key).Order()
        );
        Assert.All(bench.Rows.Where(static row => row.Handler is ControllerHandler), static row =>
            Assert.Equal(RequestOrder.Exclusive, row.Order)
        );
    }

    [Theory]
    [MemberData(nameof(Forwarded))]
    public async Task Each_version_gets_the_same_response_as_from_the_controller(ApiKey api, short version)
    {
        using var controller = new AdminHarness { HasAcls = true };
        using var broker = Behind(controller);
        await controller.CreateAsync(AdminRequests.Topic("orders"));
        await controller.RegisterAsync(2);
        controller.VotersFollow();
        var topic = api == ApiKey.CreateTopics ? "fresh" : "orders";
        if (api == ApiKey.RemoveRaftVoter)
            await controller.RoundTripAsync(
                ApiKey.AddRaftVoter,
                AdminRequests.Ordinary(ApiKey.AddRaftVoter, 1, topic),
                1
            );

        await broker.RoundTripAsync(api, AdminRequests.Ordinary(api, version, topic), version);

        var expected = api == ApiKey.ElectLeaders ? ErrorCode.PreferredLeaderNotAvailable : ErrorCode.None;
        if (api == ApiKey.ElectLeaders && version > 0)
            expected = ErrorCode.EligibleLeadersNotAvailable;
        Assert.Equal(expected, broker.Noted);
    }

    [Fact]
    public async Task The_controller_acts_with_the_identity_of_the_client()
    {
        using var controller = new AdminHarness();
        using var broker = Behind(controller);
        controller.Allowed = static (_, _, name) => name == "mine";
        broker.Allowed = static (_, _, _) => throw new InvalidOperationException("only the controller authorizes");

        var response = await broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            AdminRequests.Create(AdminRequests.Topic("mine"), AdminRequests.Topic("theirs")),
            7
        );

        Assert.Equal(
            [ErrorCode.None, ErrorCode.TopicAuthorizationFailed],
            response.Topics.Select(static row => row.ErrorCode)
        );
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, broker.Noted);
        Assert.True(controller.Cluster.Image.TryGetTopic("mine", out _));
        Assert.False(broker.Cluster.Image.TryGetTopic("mine", out _));
        Assert.Equal(
            (TestClusterMetadata.Listener, "127.0.0.1", 1, "User:ANONYMOUS"),
            (
                controller.Asking!.Listener,
                controller.Asking.Address.Address.ToString(),
                controller.Asking.Address.Port,
                controller.Asking.Principal
            )
        );
    }

    [Fact]
    public async Task A_controller_deposed_in_the_middle_passes_the_request_on()
    {
        using var successor = new AdminHarness();
        using var broker = Behind(successor);
        broker.Cluster.Controller = broker.Cluster.SelfId;
        broker.Cluster.IsDeposed = true;

        await broker.CreateAsync(AdminRequests.Topic("orders"));

        Assert.True(successor.Cluster.Image.TryGetTopic("orders", out _));
    }

    [Fact]
    public async Task A_retry_after_a_lost_response_is_not_rejected_for_its_own_earlier_effect()
    {
        using var controller = new AdminHarness();
        using var broker = Behind(controller);
        await controller.CreateAsync(AdminRequests.Topic("old"));
        broker.Cluster.LosesFirstAnswers = true;

        var created = await broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            AdminRequests.Create(AdminRequests.Topic("new"), AdminRequests.Topic("a/b")),
            7
        );
        Assert.Equal(
            [ErrorCode.RequestTimedOut, ErrorCode.InvalidTopicException],
            created.Topics.Select(static row => row.ErrorCode)
        );
        Assert.Equal(ErrorCode.RequestTimedOut, broker.Noted);
        Assert.True(controller.Cluster.Image.TryGetTopic("new", out _));
        var deleted = await broker.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            AdminRequests.DeleteByName("old"),
            6
        );
        Assert.Equal(ErrorCode.RequestTimedOut, Assert.Single(deleted.Responses).ErrorCode);

        // Without a lost response, the client gets the actual error.
        broker.Cluster.LosesFirstAnswers = false;
        var known = await broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            AdminRequests.Create(AdminRequests.Topic("new")),
            7
        );
        Assert.Equal(ErrorCode.TopicAlreadyExists, Assert.Single(known.Topics).ErrorCode);
    }

    [Fact]
    public async Task A_retried_removal_succeeds_if_the_voter_is_already_removed()
    {
        using var controller = new AdminHarness();
        using var broker = Behind(controller);
        await controller.RegisterAsync(2);
        controller.VotersFollow();
        await controller.RoundTripAsync(ApiKey.AddRaftVoter, AdminRequests.Ordinary(ApiKey.AddRaftVoter, 1, "t"), 1);
        var request = (RemoveRaftVoterRequest)AdminRequests.Ordinary(ApiKey.RemoveRaftVoter, 0, "t");
        broker.Cluster.LosesFirstAnswers = true;

        var removed = await broker.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(request, 0);
        Assert.Equal((ErrorCode.None, ErrorCode.None), (removed.ErrorCode, broker.Noted));

        broker.Cluster.LosesFirstAnswers = false;
        var again = await broker.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(request, 0);
        Assert.Equal(ErrorCode.VoterNotFound, again.ErrorCode);
    }

    [Fact]
    public async Task A_deposed_controller_makes_the_caller_retry_elsewhere()
    {
        using var controller = new AdminHarness();
        controller.Cluster.IsDeposed = true;
        var call = ForwardedRequest.Write(
            new ClientIdentity("l", new System.Net.IPEndPoint(1, 1)),
            new RequestHeader { RequestApiKey = ApiKey.CreateTopics, RequestApiVersion = 7 },
            AdminRequests.Create(AdminRequests.Topic("orders"))
        );

        var rejection = await Assert.ThrowsAsync<MetadataUnavailableException>(() =>
            Receiver(controller).HandleAsync(Peer, call, TestContext.Current.CancellationToken).AsTask()
        );

        Assert.Equal(ErrorCode.NotController, rejection.Error);
    }

    [Fact]
    public async Task Without_a_controller_the_client_gets_an_error_in_the_schema_of_the_api()
    {
        using var broker = new AdminHarness();
        broker.Cluster.Controller = NodeId.None;

        var response = await broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            AdminRequests.Create(AdminRequests.Topic("orders")),
            7
        );

        Assert.Equal(ErrorCode.NotController, Assert.Single(response.Topics).ErrorCode);
        Assert.Equal(ErrorCode.NotController, broker.Noted);
    }

    [Fact]
    public async Task Waiting_for_an_unresponsive_controller_ends_at_the_client_timeout()
    {
        using var broker = new AdminHarness();
        var isAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        broker.Cluster.Controller = new NodeId(9);
        broker.Cluster.RemoteController = async (_, _, cancellationToken) =>
        {
            isAsked.SetResult();
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            return default;
        };
        var request = AdminRequests.Create(AdminRequests.Topic("orders"));
        request.TimeoutMs = 1000;

        var pending = broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(request, 7);
        await isAsked.Task.WaitAsync(TestContext.Current.CancellationToken);
        broker.Time.Advance(TimeSpan.FromSeconds(7));

        Assert.Equal(ErrorCode.RequestTimedOut, Assert.Single((await pending).Topics).ErrorCode);
    }

    [Fact]
    public async Task A_response_that_cannot_be_read_is_an_unknown_server_error()
    {
        using var broker = new AdminHarness();
        broker.Cluster.Controller = new NodeId(9);
        broker.Cluster.RemoteController = static (_, _, _) =>
            ValueTask.FromResult<ReadOnlyMemory<byte>>(new byte[] { 0, 0, 1 });

        var response = await broker.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            AdminRequests.Create(AdminRequests.Topic("orders")),
            7
        );

        Assert.Equal(ErrorCode.UnknownServerError, Assert.Single(response.Topics).ErrorCode);
    }

    [Fact]
    public async Task Calls_that_are_not_forwarded_requests_are_rejected()
    {
        using var controller = new AdminHarness();
        var receiver = Receiver(controller);
        var client = new ClientIdentity("external", new System.Net.IPEndPoint(System.Net.IPAddress.IPv6Loopback, 9))
        {
            Principal = "User:a",
        };
        var whole = ForwardedRequest.Write(
            client,
            new RequestHeader { RequestApiKey = ApiKey.DeleteTopics, RequestApiVersion = 6 },
            AdminRequests.DeleteByName("orders")
        );

        var read = ForwardedRequest.Read(whole);
        Assert.Equal(
            ("external", "User:a", client.Address),
            (read.Client.Listener, read.Client.Principal, read.Client.Address)
        );
        for (var length = 0; length < whole.Length; length++)
        {
            var cut = whole[..length];
            await Assert.ThrowsAsync<InvalidDataException>(() =>
                receiver.HandleAsync(Peer, cut, TestContext.Current.CancellationToken).AsTask()
            );
        }

        var local = ForwardedRequest.Write(
            client,
            new RequestHeader { RequestApiKey = ApiKey.DescribeConfigs, RequestApiVersion = 4 },
            AdminRequests.DescribeConfigs(2, "orders")
        );
        await Assert.ThrowsAsync<NotSupportedException>(() =>
            receiver.HandleAsync(Peer, local, TestContext.Current.CancellationToken).AsTask()
        );
        var later = whole.ToArray();
        later[0] = 2;
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            receiver.HandleAsync(Peer, later, TestContext.Current.CancellationToken).AsTask()
        );
    }

    private static ForwardedRequests Receiver(AdminHarness controller) =>
        new(new ApiTable(controller.Rows), controller.Time);

    private static AdminHarness Behind(AdminHarness controller)
    {
        var broker = new AdminHarness();
        broker.Cluster.Controller = new NodeId(9);
        broker.Cluster.RemoteController = Receiver(controller).HandleAsync;
        return broker;
    }
}
