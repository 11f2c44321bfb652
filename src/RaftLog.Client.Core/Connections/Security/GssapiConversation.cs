using System.Buffers;
using System.Net.Security;
using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Connections.Security;

/// <summary>GSSAPI (RFC 4752) with mutual authentication and no security layer.</summary>
/// <param name="service">The broker's principal without its realm.</param>
/// <param name="time">The clock for the retries of a keytab.</param>
internal sealed class GssapiConversation(string service, TimeProvider time) : ISaslConversation, IDisposable
{
    internal const string Remedy =
        "Check the ticket with 'klist', and get one with 'kinit' or KRB5_CLIENT_KTNAME. If the broker's name is a DNS alias, set dns_canonicalize_hostname = false in krb5.conf. KRB5_TRACE=/dev/stderr shows details.";

    private const byte NoSecurityLayer = 1;

    private static readonly SlowRequests<Ticket> Requests = new();

    /// <summary>Used by one of <see cref="Requests"/> at a time.</summary>
    private static readonly KeytabLogins Logins = new();

    private NegotiateAuthentication? _context;
    private bool _hasChosenLayer;

    public string Mechanism => "GSSAPI";

    internal string NoResponseMessage => $"The KDC returned no ticket for {service}";

    private static string? Keytab =>
        Environment.GetEnvironmentVariable("KRB5_CLIENT_KTNAME")?.Replace("FILE:", "", StringComparison.Ordinal);

    /// <summary>Warns if a shared ticket cache, which the library prefers, can hide the keytab.</summary>
    internal static void CheckTicketCache(ILogger log)
    {
        var cache = Environment.GetEnvironmentVariable("KRB5CCNAME");
        if (Keytab is not null && cache?.StartsWith("MEMORY:", StringComparison.Ordinal) != true)
            SaslLog.TicketCacheShared(log);
    }

    public async ValueTask<byte[]> BeginAsync(CancellationToken ct)
    {
        (_context, var token) = await Requests.RunAsync(service, GetTicket, time, ct).ConfigureAwait(false);
        return token;
    }

    public byte[]? EvaluateChallenge(ReadOnlySpan<byte> token)
    {
        if (_context is null)
            throw new InvalidOperationException("The conversation has not begun.");
        if (_hasChosenLayer)
            return null;
        if (!_context.IsAuthenticated)
        {
            var reply = _context.GetOutgoingBlob(token, out var status);
            return status == NegotiateAuthenticationStatusCode.Completed
                ? reply ?? []
                : throw new SaslException($"The broker did not prove that it is {service}: {status}.");
        }

        var (offer, choice) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        _hasChosenLayer =
            _context.Unwrap(token, offer, out _) == NegotiateAuthenticationStatusCode.Completed
            && offer.WrittenSpan is [var layers, _, _, _]
            && (layers & NoSecurityLayer) != 0
            && _context.Wrap([NoSecurityLayer, 0, 0, 0], choice, requestEncryption: false, out _)
                == NegotiateAuthenticationStatusCode.Completed;
        return _hasChosenLayer
            ? choice.WrittenSpan.ToArray()
            : throw new SaslException("The broker's offer of SASL security layers is invalid, or requires one.");
    }

    public void Dispose() => _context?.Dispose();

    private Ticket GetTicket()
    {
        var context = new NegotiateAuthentication(
            new NegotiateAuthenticationClientOptions
            {
                Package = "Kerberos",
                TargetName = service,
                RequiredProtectionLevel = ProtectionLevel.Sign,
                RequireMutualAuthentication = true,
            }
        );
        try
        {
            return new(context, GetToken(context));
        }
        catch
        {
            context.Dispose();
            throw;
        }
    }

    private byte[] GetToken(NegotiateAuthentication context)
    {
        if (!Logins.IsDue(time))
            throw LoginFailure();
        var ticket = context.GetOutgoingBlob(ReadOnlySpan<byte>.Empty, out var status);
        if (status == NegotiateAuthenticationStatusCode.UnknownCredentials && File.Exists(Keytab))
        {
            Logins.Failed(time);
            throw LoginFailure();
        }

        Logins.Succeeded();
        return status switch
        {
            NegotiateAuthenticationStatusCode.ContinueNeeded when ticket is not null => ticket,
            NegotiateAuthenticationStatusCode.UnknownCredentials => throw new SaslException(
                "The process has no Kerberos ticket, or its ticket has expired."
            ),
            NegotiateAuthenticationStatusCode.CredentialsExpired => throw new SaslException(
                "The process's Kerberos ticket has expired."
            ),
            NegotiateAuthenticationStatusCode.Unsupported => throw new SaslException(
                "This system has no Kerberos library. On Linux, install libgssapi-krb5-2 or krb5-libs."
            ),

            // .NET does not distinguish these causes, and an unreachable KDC must be retried.
            _ => throw Retriable(
                $"{NoResponseMessage} ({status}). The process's ticket has expired, or the KDC is unreachable or does not know that service."
            ),
        };

        static CallFailedException LoginFailure() =>
            Retriable($"The keytab {Keytab} got no ticket: the KDC is unreachable, or rejects its key.");

        static CallFailedException Retriable(string reason) =>
            new(new Problem(ErrorCode.NetworkException, Detail: $"{reason} {Remedy}"), mayHaveArrived: false);
    }

    private sealed record Ticket(NegotiateAuthentication Context, byte[] Token) : IDisposable
    {
        public void Dispose() => Context.Dispose();
    }
}
