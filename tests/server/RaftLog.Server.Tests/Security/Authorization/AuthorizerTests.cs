using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>The effect of ACL changes on connected clients.</summary>
public sealed class AuthorizerTests
{
    private static readonly StandardAcl MayRead = new(
        ClientIdentity.Anonymous,
        AclResource.Topic,
        AclPattern.Literal,
        "orders",
        StandardAcl.AnyHost,
        AclOperation.Read,
        AclPermission.Allow
    );

    private readonly AwaitableAuthorizer _authorizer = new();
    private IClusterMetadata _cluster = new TestClusterMetadata();

    public AuthorizerTests() => _authorizer.Inner = new AclAuthorizer(() => _cluster.Image.Acls, ["User:admin"]);

    [Fact]
    public async Task Without_ACLs_only_super_users_are_authorized()
    {
        Assert.False(Ask(ClientIdentity.Anonymous));
        Assert.True(Ask("User:admin"));
        await GiveAsync(MayRead with { Principal = "User:admin", Permission = AclPermission.Deny });
        Assert.True(Ask("User:admin"));
    }

    [Theory]
    [InlineData(AclResource.Topic, AclPattern.Literal, "orders", false, true)]
    [InlineData(AclResource.Topic, AclPattern.Prefixed, "ord", false, true)]
    [InlineData(AclResource.Topic, AclPattern.Literal, "*", false, false)]
    [InlineData(AclResource.Topic, AclPattern.Literal, "ord", true, true)]
    [InlineData(AclResource.Topic, AclPattern.Prefixed, "orders-eu", true, true)]
    [InlineData(AclResource.Group, AclPattern.Literal, "*", true, true)]
    public async Task Allow_everyone_ends_with_any_ACL_that_matches_the_resource(
        AclResource resource,
        AclPattern pattern,
        string name,
        bool isOpen,
        bool isAnyOpen
    )
    {
        _authorizer.Inner = new AclAuthorizer(() => _cluster.Image.Acls, [])
        {
            AllowsEveryoneIfNoAcl = static () => true,
        };
        var client = NewClient(ClientIdentity.Anonymous);
        Assert.True(Ask(client));

        await GiveAsync(
            new StandardAcl(
                "User:other",
                resource,
                pattern,
                name,
                StandardAcl.AnyHost,
                AclOperation.Describe,
                AclPermission.Allow
            )
        );

        Assert.Equal(
            (isOpen, isAnyOpen),
            (Ask(client), _authorizer.AllowsAny(ContextOf(client), AclOperation.Write, AclResource.Topic))
        );
    }

    [Fact]
    public async Task Creating_or_deleting_an_ACL_affects_open_connections_immediately()
    {
        var client = NewClient(ClientIdentity.Anonymous);
        Assert.False(Ask(client));

        await GiveAsync(MayRead);
        Assert.True(Ask(client));
        Assert.True(Ask(client));

        await TakeAsync();
        Assert.False(Ask(client));
    }

    [Fact]
    public async Task A_cached_result_does_not_allocate()
    {
        await GiveAsync(MayRead);
        var context = ContextOf(NewClient(ClientIdentity.Anonymous));
        var authorizer = _authorizer.Inner!; // set by the constructor
        Assert.True(authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "orders"));

        Assert.Equal(
            0,
            Allocations.Of(() => authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "orders"))
        );
    }

    [Fact]
    public void Authentication_changes_what_a_connection_may_do()
    {
        var client = NewClient(ClientIdentity.Anonymous);
        Assert.False(Ask(client));

        client.Principal = "User:admin";

        Assert.True(Ask(client));
    }

    [Fact]
    public async Task A_fetch_that_waits_gets_nothing_once_the_permission_is_gone()
    {
        await using var broker = await StartBrokerAsync();
        await GiveAsync(MayRead);
        using var reader = await broker.ConnectAsync();
        await reader.SendAsync(Batches.Fetch("orders", 0, 0, maxWaitMs: 30_000), 12);
        await _authorizer.AskedAsync(AclOperation.Read);

        await TakeAsync();
        await GiveAsync(MayRead with { Operation = AclOperation.Write });
        using var writer = await broker.ConnectAsync();
        var written = await writer.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("orders", 0, Batches.Of("secret")),
            9
        );
        var response = (await reader.ReadAsync<FetchResponse>()).Only();

        Assert.Equal(ErrorCode.None, written.Only().ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, response.ErrorCode);
        Assert.Empty(response.Values());
    }

    [Fact]
    public async Task A_fetch_session_ends_for_the_topic_whose_permission_is_gone()
    {
        await using var broker = await StartBrokerAsync();
        await GiveAsync(MayRead);
        using var reader = await broker.ConnectAsync();
        var first = Batches.Fetch("orders", 0, 0);
        first.SessionEpoch = 0;
        var session = await reader.RoundTripAsync<FetchRequest, FetchResponse>(first, 12);
        Assert.Equal(ErrorCode.None, session.Only().ErrorCode);

        await TakeAsync();
        var next = new FetchRequest
        {
            ReplicaId = -1,
            MaxWaitMs = 0,
            MinBytes = 1,
            MaxBytes = 1 << 20,
            SessionId = session.SessionId,
            SessionEpoch = 1,
        };
        var response = await reader.RoundTripAsync<FetchRequest, FetchResponse>(next, 12);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, response.Only().ErrorCode);
    }

    [Fact]
    public void Observe_mode_denies_nothing_and_reports_missing_permissions()
    {
        var missing = new List<(AclOperation, AclResource)>();
        // Inner is set by the constructor.
        var observing = new ObservingAuthorizer(
            _authorizer.Inner!,
            (operation, resource) => missing.Add((operation, resource)),
            TimeProvider.System,
            NullLogger.Instance
        );
        var context = ContextOf(NewClient(ClientIdentity.Anonymous));

        Assert.True(observing.Allows(context, AclOperation.Read, AclResource.Topic, "orders"));
        Assert.True(observing.AllowsAny(context, AclOperation.Write, AclResource.Topic));
        Assert.Equal([(AclOperation.Read, AclResource.Topic), (AclOperation.Write, AclResource.Topic)], missing);

        // Checks that only filter a listing are not reported. Of two alternative checks, only the second is reported.
        Assert.True(observing.Allows(context, AclOperation.Describe, AclResource.Topic, "orders", OnDenial.Omit));
        Assert.False(
            observing.Allows(
                context,
                AclOperation.Create,
                AclResource.Cluster,
                IAuthorizer.ClusterName,
                OnDenial.TryAlternative
            )
        );
        Assert.Equal(2, missing.Count);
    }

    [Fact]
    public void A_client_that_repeats_requests_is_logged_once_a_minute_and_not_for_every_name()
    {
        var (time, log) = (new FakeTimeProvider(), new RecordedLog());
        // Inner is set by the constructor.
        var observing = new ObservingAuthorizer(
            _authorizer.Inner!,
            static (_, _) => { },
            time,
            log.CreateLogger("access")
        );
        var context = ContextOf(NewClient(ClientIdentity.Anonymous));
        for (var i = 0; i < 1000; i++)
            observing.Allows(context, AclOperation.Read, AclResource.Topic, "orders");
        Assert.Single(log.Lines);

        for (var i = 0; i < 1000; i++)
            observing.Allows(context, AclOperation.Read, AclResource.Topic, $"invented-{i}");
        Assert.InRange(log.Lines.Count(), 2, 100);

        var before = log.Lines.Count();
        time.Advance(TimeSpan.FromMinutes(1));
        observing.Allows(context, AclOperation.Read, AclResource.Topic, "orders");
        Assert.Equal(before + 1, log.Lines.Count());
    }

    private static ClientIdentity NewClient(string principal) =>
        new("external", new IPEndPoint(IPAddress.Loopback, 1)) { Principal = principal };

    private static RequestContext ContextOf(ClientIdentity client) =>
        new(new NullResponseQueue(), client, new RequestHeader(), TimeProvider.System);

    private bool Ask(string principal) => Ask(NewClient(principal));

    private bool Ask(ClientIdentity client) =>
        _authorizer.Allows(ContextOf(client), AclOperation.Read, AclResource.Topic, "orders", OnDenial.Fail);

    private async Task GiveAsync(StandardAcl rule) =>
        await _cluster.DecideAsync(machine => machine.DecideCreateAcls([rule]), CancellationToken.None);

    private async Task TakeAsync() =>
        await _cluster.DecideAsync(
            static machine =>
                machine.DecideDeleteAcls([
                    new(AclResource.Any, AclPattern.Any, null, null, null, AclOperation.Any, AclPermission.Any),
                ]),
            CancellationToken.None
        );

    /// <summary>Starts a broker with the topic "orders". The authorizer then reads that broker's ACLs.</summary>
    private async Task<TestBroker> StartBrokerAsync()
    {
        var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = _authorizer });
        _cluster = broker.Cluster;
        await broker.CreateOnAsync("orders", [1]);
        return broker;
    }

    /// <summary>Lets a test wait for an authorization check.</summary>
    private sealed class AwaitableAuthorizer : IAuthorizer
    {
        private readonly ConcurrentDictionary<AclOperation, TaskCompletionSource> _asked = new();

        internal AclAuthorizer? Inner { get; set; }

        public bool HasAcls => true;

        public bool Allows(
            IAuthorizableRequest context,
            AclOperation operation,
            AclResource resource,
            string name,
            OnDenial onDenial
        )
        {
            var isAllowed = Inner!.Allows(context, operation, resource, name, onDenial); // set before the first request
            Asked(operation).TrySetResult();
            return isAllowed;
        }

        // Inner is set before the first request.
        public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource resource) =>
            Inner!.AllowsAny(context, operation, resource);

        internal Task AskedAsync(AclOperation operation) =>
            Asked(operation).Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        private TaskCompletionSource Asked(AclOperation operation) =>
            _asked.GetOrAdd(operation, static _ => new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            ));
    }

    private sealed class NullResponseQueue : ConnectionlessResponseQueue
    {
        public override void Completed(RequestContext request)
        {
            // These tests send no responses.
        }
    }
}
