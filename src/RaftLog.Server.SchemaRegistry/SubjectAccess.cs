using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>
/// Authorizes and audits one request. The subjects <c>orders-key</c> and <c>orders-value</c> have the ACLs of the topic
/// <c>orders</c>, and any other subject counts as a topic of its name. The empty subject stands for the cluster.
/// </summary>
internal sealed class SubjectAccess
{
    private const string ClientName = "raftlog-schema-registry";

    /// <summary>Null if the request needs no ACL.</summary>
    private readonly (ClientIdentity Client, IAuthorizer Authorizer, AuditTrail Audit)? _caller;

    internal SubjectAccess(RegistrySender? sender, IAuthorizer authorizer, AuditTrail audit) =>
        _caller = sender is null ? null : (sender.ToClient(), authorizer, audit);

    private SubjectAccess() { }

    internal static SubjectAccess Unrestricted { get; } = new();

    /// <summary>The method and route of the request, which distinguishes denials in the audit log.</summary>
    internal string? Route { get; init; }

    internal bool CanRead(string subject) => CanRead(subject, OnDenial.Omit);

    /// <summary>Requires an operation. Write implies Read, because a producer looks up its schemas.</summary>
    internal void Require(AclOperation operation, string subject)
    {
        if (
            !(
                operation is AclOperation.Read or AclOperation.DescribeConfigs
                && CanRead(subject, OnDenial.TryAlternative)
            ) && !Allows(operation, subject, OnDenial.Fail)
        )
            throw new RegistryException(
                RegistryError.Forbidden,
                $"Authorization failed: {_caller?.Client.Principal} lacks the permission {operation} on {(subject.Length == 0 ? "the cluster" : $"topic '{TopicOf(subject)}'")}."
            );
    }

    /// <summary>Returns a version that the client may read. The error does not reveal the subjects.</summary>
    internal SubjectVersion RequireAny(IReadOnlyList<SubjectVersion> uses) =>
        uses.FirstOrDefault(use => CanRead(use.Subject, OnDenial.TryAlternative)) is { Version: > 0 } readable
            ? readable
        : Allows(AclOperation.Read, uses[0].Subject, OnDenial.Fail) ? uses[0]
        : throw new RegistryException(
            RegistryError.Forbidden,
            $"Authorization failed: {_caller?.Client.Principal} may not read any subject that has this schema."
        );

    internal void Audit(string action, string subject, string change, ErrorCode outcome)
    {
        if (_caller is var (client, _, audit))
            audit.Changed(
                client,
                ClientName,
                action,
                subject.Length == 0 ? "schema registry" : $"subject {subject}",
                change,
                outcome
            );
    }

    internal static string TopicOf(string subject) =>
        subject.LastIndexOf('-') is > 0 and var dash && subject[dash..] is "-key" or "-value"
            ? subject[..dash]
            : subject;

    private bool CanRead(string subject, OnDenial onDenial) =>
        Allows(AclOperation.Read, subject, onDenial) || Allows(AclOperation.Write, subject, onDenial);

    private bool Allows(AclOperation operation, string subject, OnDenial onDenial)
    {
        if (_caller is not var (client, authorizer, _))
            return true;
        var request = new Request(
            client,
            operation is AclOperation.Read or AclOperation.DescribeConfigs
                ? ApiKey.DescribeConfigs
                : ApiKey.AlterConfigs,
            ClientName,
            Route
        );
        return subject.Length == 0
            ? authorizer.AllowsCluster(request, operation, onDenial)
            : authorizer.AllowsTopic(request, operation, TopicOf(subject), onDenial);
    }

    private sealed record Request(ClientIdentity Client, ApiKey Api, string ClientId, string? Route)
        : IAuthorizableRequest;
}
