using Microsoft.Win32.SafeHandles;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>The acceptor's side of one security context. Methods throw <see cref="GssException"/>.</summary>
internal sealed unsafe class GssContext() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    /// <summary>True if the client has an anonymous ticket (RFC 8062).</summary>
    internal bool IsAnonymous { get; private set; }

    /// <summary>Verifies the client's ticket, and returns the reply, if any. Blocks on the keytab.</summary>
    /// <remarks>The keytab is read each time, so a rotation takes effect at once.</remarks>
    /// <exception cref="IOException">The keytab has no readable key of the service.</exception>
    internal byte[] Accept(KerberosService service, ReadOnlySpan<byte> token)
    {
        var credential = OpenKeytab(service);
        try
        {
            fixed (byte* bytes = token)
            {
                var input = new Gss.Sequence((nuint)token.Length, (nint)bytes);
                var major = Gss.Accept(
                    out var minor,
                    ref handle,
                    credential,
                    input,
                    0,
                    0,
                    0,
                    out var output,
                    out var flags,
                    0,
                    0
                );
                var reply = Gss.Take(ref output);
                Gss.Check(major, minor);
                IsAnonymous = (flags & Gss.AnonymousFlag) != 0;
                return reply;
            }
        }
        finally
        {
            _ = Gss.ReleaseCredential(out _, ref credential);
        }
    }

    internal (string Client, string Service) ReadPrincipals()
    {
        Gss.Check(Gss.InquireContext(out var minor, this, out var client, out var service, 0, 0, 0, 0, 0), minor);
        return (Gss.TakeName(client), Gss.TakeName(service));
    }

    /// <summary>Signs a message.</summary>
    internal byte[] Wrap(ReadOnlySpan<byte> message)
    {
        fixed (byte* bytes = message)
        {
            Gss.Check(
                Gss.Wrap(out var minor, this, 0, 0, new((nuint)message.Length, (nint)bytes), 0, out var output),
                minor
            );
            return Gss.Take(ref output);
        }
    }

    /// <summary>Verifies a signed message, and returns its content.</summary>
    internal byte[] Unwrap(ReadOnlySpan<byte> token)
    {
        fixed (byte* bytes = token)
        {
            var major = Gss.Unwrap(out var minor, this, new((nuint)token.Length, (nint)bytes), out var output, 0, 0);
            var message = Gss.Take(ref output);
            Gss.Check(major, minor);
            return message;
        }
    }

    protected override bool ReleaseHandle() => Gss.DeleteContext(out _, ref handle, 0) == Gss.Complete;

    private static nint OpenKeytab(KerberosService service)
    {
        try
        {
            return Gss.AcquireCredential(service.Keytab, service.Acceptor);
        }
        catch (GssException e)
        {
            throw new IOException($"the keytab {service.Keytab} has no readable key of {service.Name}: {e.Message}", e);
        }
    }
}
