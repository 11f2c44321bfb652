using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>
/// The audit log: records authentications, denials and cluster changes in a dedicated log category. Each request is
/// audited once, by the broker that the client is connected to, even if it is forwarded. Thread-safe; never blocks.
/// </summary>
internal sealed class AuditTrail(ILoggerFactory loggers, TimeProvider time) : IAuthenticationAudit
{
    internal const string Category = RateLimitedLogger.AuditCategory;

    /// <summary>
    /// The maximum number of failed changes audited per request. Successful changes are always audited, so that a large
    /// request cannot hide one.
    /// </summary>
    private const int ErrorsMax = 20;

    private const string AuthenticationAction = "Login";

    /// <summary>
    /// The deduplication interval for successful authentications, which metrics scrapers repeat often. It also applies
    /// to offset commits by clients outside the group, such as consumers with manual assignment.
    /// </summary>
    private static readonly TimeSpan SuccessInterval = TimeSpan.FromHours(1);

    /// <summary>The deduplication interval for repeated denials and authentication failures.</summary>
    private static readonly TimeSpan DenialInterval = TimeSpan.FromMinutes(1);

    private readonly RecentEvents _recent = new(time);
    private readonly ILogger _logger = loggers.CreateLogger(Category);
    private OmittedDenials? _omitted;

    /// <summary>The topic that also receives the events; null if none is configured.</summary>
    internal AuditTopic? Topic { get; init; }

    /// <summary>Returns the current ACLs, which show the group that has caused a denial.</summary>
    internal Func<ImmutableSortedSet<StandardAcl>> Acls { get; init; } = static () => [];

    private OmittedDenials Omitted =>
        LazyInitializer.EnsureInitialized(ref _omitted, () =>
            new(time, (denial, count) =>
                Write(
                    denial.Client,
                    denial.Client.Id,
                    denial.Client.Principal,
                    denial.Api.ToString(),
                    $"{count} more",
                    "",
                    denial.Error,
                    isChange: false
                )
            )
        );

    /// <summary>Writes the pending counts of omitted denials, before the broker stops.</summary>
    internal void Flush() => _omitted?.Flush();

    public void Authenticated(ClientIdentity client, string mechanism)
    {
        if (ShouldLog(client, client.Id, client.Principal, mechanism, "", SuccessInterval))
            Write(
                client,
                client.Id,
                client.Principal,
                AuthenticationAction,
                "",
                mechanism,
                ErrorCode.None,
                isChange: false
            );
    }

    /// <summary>Audits a failed authentication.</summary>
    /// <param name="user">
    /// The attempted user name. Null unless that user exists, because people sometimes enter a password as the user
    /// name.
    /// </param>
    /// <param name="reason">The reason, which must contain no client-supplied data.</param>
    public void AuthenticationFailed(ClientIdentity client, string? user, string reason)
    {
        // Deduplicate without the client id, which an unauthenticated client can vary freely.
        var principal = user is null ? ClientIdentity.Anonymous : ClientIdentity.UserPrefix + user;
        if (ShouldLog(client, "", principal, reason, "", DenialInterval))
            Write(
                client,
                client.Id,
                principal,
                AuthenticationAction,
                "",
                reason,
                ErrorCode.SaslAuthenticationFailed,
                isChange: false
            );
    }

    /// <summary>A TLS handshake failed because the client's certificate was missing or not accepted.</summary>
    public void CertificateRejected(ClientIdentity client) =>
        AuthenticationFailed(client, user: null, "its certificate is missing or not accepted");

    internal void Denied(IAuthorizableRequest context, AclOperation operation, AclResource resource, string name)
    {
        var client = context.Client;
        var told = client.DenialLog ??= new DenialLogLimiter(time);
        if (!told.ShouldLog((context.Api, context.Route), operation, resource, name, out var isOverLimit))
        {
            if (isOverLimit)
                Omitted.Add(new(client, context.Api, ErrorOf(resource)));
            return;
        }

        var lacking = context.Route is { } route ? $"lacks {operation} for {route}" : $"lacks {operation}";
        if (client.FindDecidingGroup(Acls(), operation, resource, name) is { } group)
            lacking += $", denied to {group}";
        WriteDecision(context, resource, name, lacking, ErrorOf(resource));
    }

    /// <summary>Audits an operation that only a group's ACL allows, since the principal does not explain it.</summary>
    internal void AllowedByGroup(IAuthorizableRequest context, AuthorizationCache.AuthorizationKey key, string group) =>
        WriteDecision(context, key.Resource, key.Name, $"{key.Operation} allowed to {group}", ErrorCode.None);

    internal void Created(RequestContext context, string topic) =>
        Write(context, $"topic {topic}", "created", ErrorCode.None);

    /// <summary>
    /// Audits an attempted change through the admin API. These are operator actions, so they are never deduplicated.
    /// </summary>
    internal void Changed(RequestContext context, string resource, string change, ErrorCode outcome) =>
        Write(context, resource, change, outcome);

    /// <summary>Audits an attempted change that has no Kafka API.</summary>
    internal void Changed(
        ClientIdentity client,
        string clientId,
        string action,
        string resource,
        string change,
        ErrorCode outcome
    ) => Write(client, clientId, client.Principal, action, resource, change, outcome);

    /// <summary>If the request changes the cluster, audits it when it completes.</summary>
    internal void AuditOnResponse(RequestContext context, IWireMessage request)
    {
        if (AuditedChanges.IsAudited(request))
            context.Completed = CallbackFor(context, request);
    }

    private void WriteDecision(
        IAuthorizableRequest context,
        AclResource resource,
        string? name,
        string decision,
        ErrorCode outcome
    )
    {
        var (client, what) = (context.Client, $"{resource.ToString().ToLowerInvariant()} {name}".TrimEnd());
        var interval = outcome == ErrorCode.None ? SuccessInterval : DenialInterval;
        if (ShouldLog(client, context.ClientId, client.Principal, $"{context.Api} {decision}", what, interval))
            Write(
                client,
                context.ClientId,
                client.Principal,
                context.Api.ToString(),
                what,
                decision,
                outcome,
                isChange: false
            );
    }

    // A separate method, so that requests that are not audited allocate no closure.
    private Action<IWireMessage?> CallbackFor(RequestContext context, IWireMessage request) =>
        response => OnResponse(context, request, response);

    private void OnResponse(RequestContext context, IWireMessage request, IWireMessage? response)
    {
        try
        {
            WriteChanges(context, request, response);
        }
#pragma warning disable CA1031 // An audit failure must not affect the client's response.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.NotAudited(_logger, context.Api, context.Client, e);
        }
    }

    private void WriteChanges(RequestContext context, IWireMessage request, IWireMessage? response)
    {
        var (rows, errors) = (0, 0);
        foreach (var (resource, change, error) in response is null ? [] : AuditedChanges.Of(request, response))
        {
            rows++;
            if (IsDenial(error) || (!MayHaveApplied(error) && ++errors > ErrorsMax))
                continue;

            // A reset by a tool looks like the routine commit of a consumer, but comes on a connection of its own.
            if (
                request is OffsetCommitRequest
                && !ShouldLog(
                    context.Client,
                    context.ClientId,
                    context.Client.Principal,
                    $"{context.Client.Address.Port} {error} {change}",
                    resource,
                    SuccessInterval
                )
            )
                continue;
            Write(context, resource, change, error);
        }

        if (errors > ErrorsMax)
            Write(context, $"{errors - ErrorsMax} more", "", context.FirstError);
        if (rows == 0 && context.FirstError != ErrorCode.None && !IsDenial(context.FirstError))
            Write(context, "", "", context.FirstError);
    }

    private bool ShouldLog(
        ClientIdentity client,
        string? clientId,
        string principal,
        string what,
        string resource,
        TimeSpan interval
    ) =>
        _recent.ShouldLog(
            new(
                principal,
                client.Address.Address,
                client.Listener,
                LoggedId.Of(clientId ?? ""),
                Truncate(what),
                Truncate(resource)
            ),
            interval
        );

    private void Write(RequestContext context, string resource, string change, ErrorCode outcome) =>
        Write(
            context.Client,
            context.ClientId,
            context.Client.Principal,
            context.Api.ToString(),
            resource,
            change,
            outcome
        );

    private void Write(
        ClientIdentity client,
        string? clientId,
        string principal,
        string action,
        string resource,
        string change,
        ErrorCode outcome,
        bool isChange = true
    )
    {
        var told = new AuditEvent(
            principal,
            client.Address,
            client.Listener,
            LoggedId.Of(clientId ?? ""),
            action,
            Truncate(resource),
            Truncate(change),
            outcome
        );
        Log.Audited(
            _logger,
            // Kafka Connect and Kafka Streams try to create their topics at every start.
            outcome is ErrorCode.None or ErrorCode.TopicAlreadyExists
                ? LogLevel.Information
                : LogLevel.Warning,
            told.Principal,
            told.Address,
            told.Listener,
            told.ClientId,
            told.Action,
            told.Resource,
            told.Change,
            told.Outcome
        );
        Topic?.Add(told, isChange);
    }

    /// <summary>
    /// True if the change may have taken effect. A timed-out change can still complete, and the client controls the
    /// timeout.
    /// </summary>
    private static bool MayHaveApplied(ErrorCode error) => error is ErrorCode.None or ErrorCode.RequestTimedOut;

    /// <summary>True for authorization errors, which the authorizer has already audited.</summary>
    private static bool IsDenial(ErrorCode error) =>
        error
            is ErrorCode.TopicAuthorizationFailed
                or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.ClusterAuthorizationFailed
                or ErrorCode.TransactionalIdAuthorizationFailed;

    private static string Truncate(string text) =>
        text.Length <= AuditedChanges.TextCharsMax ? text : text[..AuditedChanges.TextCharsMax] + "...";

    private static ErrorCode ErrorOf(AclResource resource) =>
        resource switch
        {
            AclResource.Topic => ErrorCode.TopicAuthorizationFailed,
            AclResource.Group => ErrorCode.GroupAuthorizationFailed,
            AclResource.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
            _ => ErrorCode.ClusterAuthorizationFailed,
        };
}
