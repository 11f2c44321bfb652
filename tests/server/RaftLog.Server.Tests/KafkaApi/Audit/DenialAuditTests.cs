using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;
using RaftLog.Server.Tests.Security;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

/// <summary>Rate limits on the audit lines for failed authentication and authorization.</summary>
public sealed class DenialAuditTests
{
    [Fact]
    public void Failed_authentication_with_changing_client_ids_is_logged_once_a_minute()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        for (var i = 0; i < 100; i++)
        {
            var client = new ClientIdentity("external", bench.Client.Address);
            client.RecordClientId($"client-{i}");
            audit.AuthenticationFailed(client, null, "it wants a mechanism that is not offered");
        }

        Assert.Single(bench.Log.Audited());
    }

    [Fact]
    public void A_repeatedly_denied_client_is_audited_once_a_minute()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, name) => name != "mine" },
            audit
        );
        var context = new RequestContext(
            new LocalRequest(),
            bench.Client,
            new RequestHeader { RequestApiKey = ApiKey.Fetch, ClientId = "poller" },
            bench.Time
        );

        for (var i = 0; i < 100; i++)
            Assert.False(authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "theirs"));
        Assert.True(authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "mine"));
        Assert.EndsWith(
            "client.id 'poller': Fetch topic theirs (lacks Read): TopicAuthorizationFailed ",
            Assert.Single(bench.Log.Audited()),
            StringComparison.Ordinal
        );

        bench.Time.Advance(TimeSpan.FromMinutes(1));
        authorizer.Allows(context, AclOperation.Read, AclResource.Topic, "theirs");
        authorizer.Allows(context, AclOperation.Write, AclResource.Topic, "theirs");
        Assert.Equal(3, bench.Log.Audited().Count);
    }

    [Fact]
    public void A_denial_hides_no_denial_of_another_API_or_route()
    {
        using var bench = new AuthenticationHarness();
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, _) => true },
            new AuditTrail(bench.Log, bench.Time)
        );
        (ApiKey, string?)[] requests =
        [
            (ApiKey.CreateAcls, null),
            (ApiKey.DeleteAcls, null),
            (ApiKey.AlterUserScramCredentials, "createUser"),
            (ApiKey.AlterUserScramCredentials, "deleteUser"),
        ];

        foreach (var (api, route) in requests.Concat(requests))
        {
            var header = new RequestHeader { RequestApiKey = api };
            var context = new RequestContext(new LocalRequest(), bench.Client, header, bench.Time) { Route = route };
            authorizer.Allows(context, AclOperation.Alter, AclResource.Cluster, "kafka-cluster");
        }

        Assert.Equal(requests.Length, bench.Log.Audited().Count);
    }

    [Fact]
    public void Many_denials_of_one_API_are_counted_and_hide_none_of_another()
    {
        using var bench = new AuthenticationHarness();
        var authorizer = new AuditingAuthorizer(
            new RecordingAuthorizer { Forbids = static (_, _) => true },
            new AuditTrail(bench.Log, bench.Time)
        );

        for (var i = 0; i < 25; i++)
            authorizer.Allows(ContextOf(ApiKey.Metadata), AclOperation.Describe, AclResource.Topic, $"topic-{i}");
        authorizer.Allows(ContextOf(ApiKey.DeleteTopics), AclOperation.Delete, AclResource.Topic, "payments");
        bench.Time.Advance(TimeSpan.FromMinutes(1));

        var lines = bench.Log.Audited();
        Assert.Equal(22, lines.Count);
        Assert.Contains("DeleteTopics topic payments", lines[20], StringComparison.Ordinal);
        Assert.Contains("Metadata 5 more", lines[21], StringComparison.Ordinal);

        RequestContext ContextOf(ApiKey api) =>
            new(new LocalRequest(), bench.Client, new RequestHeader { RequestApiKey = api }, bench.Time);
    }
}
