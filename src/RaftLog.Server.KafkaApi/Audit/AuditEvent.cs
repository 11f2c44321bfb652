using System.Net;
using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>An audited action or denied attempt. Never contains a value that could be a secret.</summary>
/// <param name="Principal">The principal, in Kafka's format.</param>
/// <param name="Address">The client's address.</param>
/// <param name="Listener">The listener's name.</param>
/// <param name="ClientId">The <c>client.id</c>; empty if there is none.</param>
/// <param name="Action"><c>SaslAuthenticator</c>, or the API.</param>
/// <param name="Resource">The affected resource, such as <c>topic orders</c>.</param>
/// <param name="Change">A short description of the change; empty if the action is self-explanatory.</param>
/// <param name="Outcome">The error; none for a success.</param>
internal sealed record AuditEvent(
    string Principal,
    IPEndPoint Address,
    string Listener,
    string ClientId,
    string Action,
    string Resource,
    string Change,
    ErrorCode Outcome
);
