using System.Globalization;
using System.Net;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Access;
using RaftLog.Server.Security.Logins;

namespace RaftLog.Server.Connections;

/// <summary>Who is at the other end of a connection, as far as handlers and the log may know.</summary>
/// <param name="listener">The listener the connection came in by; what clients are told about brokers depends on it (KP-13).</param>
/// <param name="address">The remote address.</param>
internal sealed class ClientIdentity(string listener, IPEndPoint address) : INamesRepeats
{
    /// <summary>The principal of a connection that did not authenticate, in Kafka's form.</summary>
    internal const string Anonymous = "User:ANONYMOUS";

    /// <summary>What comes before a user's name in a principal.</summary>
    internal const string UserPrefix = "User:";

    /// <summary>The listener's name.</summary>
    internal string Listener => listener;

    /// <summary>The remote address.</summary>
    internal IPEndPoint Address => address;

    /// <summary>What protects the connection.</summary>
    internal ListenerSecurity Security { get; init; }

    /// <summary>Kafka's form of the principal; changes once, when the client logs in.</summary>
    internal string Principal { get; set; } = Anonymous;

    /// <summary>How it logs in; null on a listener that asks nobody who they are.</summary>
    internal Login? Login { get; set; }

    /// <summary>What it may do, as far as that was asked; null before.</summary>
    internal KnownAnswers? KnownAnswers { get; set; }

    /// <summary>Which permissions it was said to lack of late; null while none is missing.</summary>
    internal ToldRefusals? ToldRefusals { get; set; }

    /// <summary>When stale metadata first left this connection without a leader; null if that never happened.</summary>
    internal long? FirstStaleResponse { get; set; }

    /// <summary>The client library by its own account (KIP-511); null until it has said so.</summary>
    internal (string Name, string Version)? Software { get; set; }

    /// <summary>The beginning of the <c>client.id</c> of its first request; null until there is one.</summary>
    internal string? Id { get; private set; }

    /// <summary>
    /// The client without what is new with each connection: the port, and the number that libraries put behind the id of each new client. Who has yet to
    /// log in is an address only: with names of their own choice, strangers could fill the log.
    /// </summary>
    public string RepeatName
    {
        get
        {
            if (Login is { IsLoggedIn: false }) return address.Address.ToString();
            var id = Id ?? "";
            var digit = id.AsSpan().IndexOfAnyInRange('0', '9');
            return $"{address.Address} {(digit < 0 ? id : id[..digit])} {Software?.Name} {Software?.Version}";
        }
    }

    /// <summary>Keeps the id of the first request that has one.</summary>
    internal void NoteId(string? clientId)
    {
        if (Id is null && !string.IsNullOrEmpty(clientId)) Id = LoggedId.Of(clientId);
    }

    /// <summary><c>127.0.0.1:51234 (client.id 'orders', apache-kafka-java 3.9.0)</c>, as far as it is known.</summary>
    public override string ToString()
    {
        var id = Id is null ? null : $"client.id '{Id}'";
        var software = Software is { } s ? $"{s.Name} {s.Version}" : null;
        var known = string.Join(", ", new[] { id, software }.Where(static part => part is not null));
        return known.Length == 0 ? address.ToString() : string.Create(CultureInfo.InvariantCulture, $"{address} ({known})");
    }
}
