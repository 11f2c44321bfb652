using System.Text.RegularExpressions;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Kerberos;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// GSSAPI (RFC 4752), without a security layer. As in Kafka, the authorization id is ignored.
/// <code>
/// client   ticket and authenticator
/// broker   proof of its key           \ only if the client asks
/// client   nothing                    / for mutual authentication
/// broker   signed offer of layers
/// client   signed choice of a layer
/// </code>
/// </summary>
/// <param name="service">The listener's keytab and rules.</param>
/// <param name="queueCheckAsync">Runs the verification of the ticket, which reads files.</param>
#pragma warning disable CA1001 // The last step disposes the context. That of an abandoned exchange is finalized.
internal sealed class GssapiExchange(KerberosService service, Func<Func<SaslStep>, Task<SaslStep>> queueCheckAsync)
#pragma warning restore CA1001
    : ISaslExchange
{
    private const byte NoSecurityLayer = 1;

    private readonly GssContext _context = new();
    private string? _user;
    private bool _hasOffered;

    public async ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token)
    {
        var step = _user is null ? await queueCheckAsync(() => Next(token.Span)) : Next(token.Span);
        if (step.User is not null || step.Failure is not null)
            _context.Dispose();
        return step;
    }

    /// <summary>The client also gets the reason, because its own Kerberos library cannot know it.</summary>
    private SaslStep Fail(string reason) =>
        SaslStep.Fail(reason, $"The broker rejected the Kerberos client, because {reason}.", _user);

    private SaslStep Next(ReadOnlySpan<byte> token)
    {
        try
        {
            if (_user is null)
                return Accept(token);
            if (!_hasOffered)
                return Offer();
            return _context.Unwrap(token) is [NoSecurityLayer, _, _, _, ..]
                ? new SaslStep([], _user) { HasNoToken = true }
                : Fail("it chose a SASL security layer; use TLS instead");
        }
        catch (GssException e) when (!e.IsFileError)
        {
            return Fail(e.Reason);
        }
        catch (Exception e) when (e is IOException or GssException)
        {
            // Clients give up after an authentication error, but this fault is the broker's.
            return new SaslStep([], Failure: new SaslFailure(e.Message) { IsTemporary = true });
        }
        catch (RegexMatchTimeoutException)
        {
            return Fail("sasl.kerberos.principalRules took too long for its principal");
        }
    }

    private SaslStep Accept(ReadOnlySpan<byte> token)
    {
        var proof = _context.Accept(service, token);
        if (_context.IsAnonymous)
            return Fail("its ticket is anonymous");
        var (client, own) = _context.ReadPrincipals();

        // The KDC has vouched for the principal, so it may be logged.
        _user = service.Rules.NameOf(client, service.Realm ?? own[(own.LastIndexOf('@') + 1)..]);
        if (_user is null)
            return Fail(
                $"no rule of sasl.kerberos.principalRules maps {LoggedId.Of(client)} to a name without / and @"
            );
        if (service.ReservedUser?.Check(_user, $"{LoggedId.Of(client)}") is { } reserved)
            return Fail(reserved);
        return proof.Length > 0 ? new SaslStep(proof) : Offer();
    }

    private SaslStep Offer()
    {
        _hasOffered = true;
        return new SaslStep(_context.Wrap([NoSecurityLayer, 0, 0, 0]));
    }
}
