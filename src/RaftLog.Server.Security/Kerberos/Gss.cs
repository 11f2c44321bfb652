using System.Runtime.InteropServices;
using System.Text;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>
/// The GSS-API (RFC 2744) of MIT Kerberos, which is loaded at the first call. .NET's own wrapper can neither choose a
/// keytab nor tell why a ticket was rejected (ADR 0051).
/// </summary>
internal static unsafe partial class Gss
{
    internal const string Library = "libgssapi_krb5.so.2";
    internal const uint Complete = 0;
    internal const uint AnonymousFlag = 64;

    private const int AcceptUsage = 2;
    private const int MajorStatus = 1;
    private const int MinorStatus = 2;

    /// <summary>1.2.840.113554.1.2.2</summary>
    private static ReadOnlySpan<byte> KerberosOid => [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 0x01, 0x02, 0x02];

    /// <summary>1.2.840.113554.1.2.1.4</summary>
    private static ReadOnlySpan<byte> HostBasedServiceOid => [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 1, 2, 1, 4];

    /// <summary>1.2.840.113554.1.2.2.1</summary>
    private static ReadOnlySpan<byte> PrincipalOid => [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 1, 2, 2, 1];

    /// <summary>Resolves a name for Kerberos, which blocks on DNS if it is host-based.</summary>
    /// <param name="text">A principal, or if host-based, <c>SERVICE@HOST</c> or <c>SERVICE</c>.</param>
    /// <param name="isHostBased">Selects the form.</param>
    /// <exception cref="GssException">The name is invalid.</exception>
    internal static GssName Resolve(string text, bool isHostBased)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var typeOid = isHostBased ? HostBasedServiceOid : PrincipalOid;
        fixed (
            byte* characters = bytes,
                nameType = typeOid,
                mechanism = KerberosOid
        )
        {
            var type = new Oid((uint)typeOid.Length, (nint)nameType);
            Check(ImportName(out var minor, new((nuint)bytes.Length, (nint)characters), type, out var imported), minor);
            using (imported)
            {
                var kerberos = new Oid((uint)KerberosOid.Length, (nint)mechanism);
                Check(CanonicalizeName(out minor, imported, kerberos, out var name), minor);
                return name;
            }
        }
    }

    /// <summary>Opens the keys of a service. The caller must release the result.</summary>
    /// <exception cref="GssException">The keytab has none.</exception>
    internal static nint AcquireCredential(string keytab, GssName service)
    {
        fixed (
            byte* mechanism = KerberosOid,
                key = "keytab"u8,
                value = Encoding.UTF8.GetBytes($"FILE:{keytab}\0")
        )
        {
            var kerberos = new Oid((uint)KerberosOid.Length, (nint)mechanism);
            var entry = stackalloc nint[] { (nint)key, (nint)value };
            var (mechanisms, store) = (new Sequence(1, (nint)(&kerberos)), new Oid(1, (nint)entry));
            var major = AcquireFrom(out var minor, service, 0, mechanisms, AcceptUsage, store, out var keys, 0, 0);
            Check(major, minor);
            return keys;
        }
    }

    /// <summary>Returns the text of a name, and releases the name.</summary>
    internal static string TakeName(nint name)
    {
        try
        {
            Check(DisplayName(out var minor, name, out var text, 0), minor);
            return Encoding.UTF8.GetString(Take(ref text));
        }
        finally
        {
            _ = ReleaseName(out _, ref name);
        }
    }

    /// <summary>Returns the bytes of a buffer that the library has allocated, and releases the buffer.</summary>
    internal static byte[] Take(ref Sequence buffer)
    {
        var bytes = new ReadOnlySpan<byte>((void*)buffer.Items, (int)buffer.Count).ToArray();
        _ = ReleaseBuffer(out _, ref buffer);
        return bytes;
    }

    /// <summary>Must run on the thread of the call, which holds the details of its error.</summary>
    /// <exception cref="GssException">The status is not <see cref="Complete"/>.</exception>
    internal static void Check(uint major, uint minor)
    {
        if (major == Complete)
            return;
        uint more = 0;
        _ = DisplayStatus(
            out _,
            minor == 0 ? major : minor,
            minor == 0 ? MajorStatus : MinorStatus,
            0,
            ref more,
            out var text
        );
        throw new GssException((int)minor, Encoding.UTF8.GetString(Take(ref text)));
    }

    [LibraryImport(Library, EntryPoint = "gss_accept_sec_context")]
    internal static partial uint Accept(
        out uint minor,
        ref nint context,
        nint credential,
        in Sequence input,
        nint channelBindings,
        nint client,
        nint mechanism,
        out Sequence output,
        out uint flags,
        nint lifetime,
        nint delegatedCredential
    );

    [LibraryImport(Library, EntryPoint = "gss_inquire_context")]
    internal static partial uint InquireContext(
        out uint minor,
        SafeHandle context,
        out nint client,
        out nint service,
        nint lifetime,
        nint mechanism,
        nint flags,
        nint isInitiator,
        nint isOpen
    );

    [LibraryImport(Library, EntryPoint = "gss_wrap")]
    internal static partial uint Wrap(
        out uint minor,
        SafeHandle context,
        int encrypts,
        uint quality,
        in Sequence input,
        nint isEncrypted,
        out Sequence output
    );

    [LibraryImport(Library, EntryPoint = "gss_unwrap")]
    internal static partial uint Unwrap(
        out uint minor,
        SafeHandle context,
        in Sequence input,
        out Sequence output,
        nint isEncrypted,
        nint quality
    );

    [LibraryImport(Library, EntryPoint = "gss_delete_sec_context")]
    internal static partial uint DeleteContext(out uint minor, ref nint context, nint output);

    [LibraryImport(Library, EntryPoint = "gss_release_cred")]
    internal static partial uint ReleaseCredential(out uint minor, ref nint credential);

    [LibraryImport(Library, EntryPoint = "gss_release_name")]
    internal static partial uint ReleaseName(out uint minor, ref nint name);

    [LibraryImport(Library, EntryPoint = "gss_acquire_cred_from")]
    private static partial uint AcquireFrom(
        out uint minor,
        GssName name,
        uint lifetime,
        in Sequence mechanisms,
        int usage,
        in Oid store,
        out nint credential,
        nint actualMechanisms,
        nint actualLifetime
    );

    [LibraryImport(Library, EntryPoint = "gss_import_name")]
    private static partial uint ImportName(out uint minor, in Sequence text, in Oid type, out GssName name);

    [LibraryImport(Library, EntryPoint = "gss_canonicalize_name")]
    private static partial uint CanonicalizeName(out uint minor, GssName name, in Oid mechanism, out GssName result);

    [LibraryImport(Library, EntryPoint = "gss_display_name")]
    private static partial uint DisplayName(out uint minor, nint name, out Sequence text, nint type);

    [LibraryImport(Library, EntryPoint = "gss_display_status")]
    private static partial uint DisplayStatus(
        out uint minor,
        uint status,
        int type,
        nint mechanism,
        ref uint more,
        out Sequence text
    );

    [LibraryImport(Library, EntryPoint = "gss_release_buffer")]
    private static partial uint ReleaseBuffer(out uint minor, ref Sequence buffer);

    /// <summary>The layout of <c>gss_buffer_desc</c> and <c>gss_OID_set_desc</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal readonly record struct Sequence(nuint Count, nint Items);

    /// <summary>The layout of <c>gss_OID_desc</c> and <c>gss_key_value_set_desc</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Oid(uint Count, nint Items);
}
