using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using RaftLog.Admin;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Security;

/// <summary>Identifies a connection's client for handlers and log messages.</summary>
/// <param name="listener">
/// The listener that accepted the connection. It determines the advertised broker addresses (KP-13).
/// </param>
/// <param name="address">The remote address.</param>
internal sealed class ClientIdentity(string listener, IPEndPoint address) : IRepeatKeySource
{
    /// <summary>The principal of a connection that did not authenticate, in Kafka's form.</summary>
    internal const string Anonymous = "User:ANONYMOUS";

    internal const string UserPrefix = "User:";

    internal string Listener => listener;

    internal IPEndPoint Address => address;

    internal ListenerSecurity Security { get; init; }

    /// <summary>The principal, in Kafka's format. Changes once, when the client authenticates.</summary>
    internal string Principal { get; set; } = Anonymous;

    /// <summary>The user's groups, as sorted <c>Group:</c> principals. Set before <see cref="Principal"/>.</summary>
    internal ImmutableArray<string> Groups { get; set; } = [];

    /// <summary>The SASL state, or null on a listener without SASL.</summary>
    internal SaslAuthenticator? Sasl { get; set; }

    /// <summary>Cached authorization results; null until the first check.</summary>
    internal AuthorizationCache? AuthorizationCache { get; set; }

    /// <summary>Recently logged authorization denials; null until the first denial.</summary>
    internal DenialLogLimiter? DenialLog { get; set; }

    /// <summary>
    /// The time at which stale metadata first left this connection without a leader; null if that never happened.
    /// </summary>
    internal long? FirstStaleResponse { get; set; }

    /// <summary>The number of this connection's fetches whose partitions the broker has rotated.</summary>
    internal uint LegacyFetches { get; set; }

    /// <summary>The client's self-reported library (KIP-511); null until reported.</summary>
    internal (string Name, string Version)? Software { get; set; }

    /// <summary>Confluent's bindings report their own name. Other bindings keep librdkafka's, or add it.</summary>
    internal bool IsLibrdkafka =>
        Software is var (name, version)
        && (
            name.StartsWith("confluent-kafka-", StringComparison.Ordinal)
            || name.Contains("rdkafka", StringComparison.Ordinal)
            || version.Contains("rdkafka", StringComparison.Ordinal)
        );

    /// <summary>The first <c>client.id</c> seen on this connection, truncated; null until a request has one.</summary>
    internal string? Id { get; private set; }

    /// <summary>
    /// Called once after the connection has closed. Add callbacks only while a request is being dispatched.
    /// </summary>
    internal Action? Disconnected { get; set; }

    /// <summary>True if the broker has closed the connection because it is stopping or cannot serve.</summary>
    internal bool IsClosedByBroker { get; set; }

    /// <summary>
    /// The key for rate-limiting log lines about this client. Omits the parts that change with each connection: the
    /// port and the client id's numeric suffix. Unauthenticated clients are keyed by address only, so that they cannot
    /// flood the log by varying their names.
    /// </summary>
    public string RepeatName
    {
        get
        {
            if (Sasl is { IsAuthenticated: false })
                return address.Address.ToString();
            var id = Id ?? "";
            var digit = id.AsSpan().IndexOfAnyInRange('0', '9');
            return $"{address.Address} {(digit < 0 ? id : id[..digit])} {Software?.Name} {Software?.Version}";
        }
    }

    /// <summary>
    /// Converts IPv4-mapped IPv6 addresses to IPv4, so that a client has the same address on either socket type.
    /// </summary>
    internal static IPAddress NormalizeAddress(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Returns this client's group whose ACL decides an operation, or null if no such ACL does.</summary>
    internal string? FindDecidingGroup(
        ImmutableSortedSet<StandardAcl> acls,
        AclOperation operation,
        AclResource resource,
        string name
    ) =>
        !Groups.IsEmpty
        && new AclEvaluator(acls, Principal, address.Address, operation, resource, Groups).Decide(name)
            is { IsForGroup: true } acl
            ? acl.Principal
            : null;

    /// <summary>Records the first non-empty client id.</summary>
    internal void RecordClientId(string? clientId)
    {
        if (Id is null && !string.IsNullOrEmpty(clientId))
            Id = LoggedId.Of(clientId);
    }

    /// <summary>
    /// Formats as <c>127.0.0.1:51234 (client.id 'orders', apache-kafka-java 3.9.0)</c>, omitting unknown parts.
    /// </summary>
    public override string ToString()
    {
        var id = Id is null ? null : $"client.id '{Id}'";
        var software = Software is { } s ? $"{s.Name} {s.Version}" : null;
        var known = string.Join(", ", new[] { id, software }.Where(static part => part is not null));
        return known.Length == 0
            ? address.ToString()
            : string.Create(CultureInfo.InvariantCulture, $"{address} ({known})");
    }
}
