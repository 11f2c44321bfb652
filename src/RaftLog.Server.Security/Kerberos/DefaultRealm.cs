using System.Runtime.InteropServices;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>The <c>default_realm</c> of the system's Kerberos configuration.</summary>
internal static partial class DefaultRealm
{
    /// <summary>A dependency of <see cref="Gss.Library"/>.</summary>
    private const string Library = "libkrb5.so.3";

    /// <summary>Returns null if none is configured.</summary>
    internal static string? Read()
    {
        if (InitContext(out var context) != 0)
            return null;
        try
        {
            if (GetDefaultRealm(context, out var realm) != 0)
                return null;
            var name = Marshal.PtrToStringUTF8(realm);
            FreeDefaultRealm(context, realm);
            return name;
        }
        finally
        {
            FreeContext(context);
        }
    }

    [LibraryImport(Library, EntryPoint = "krb5_init_context")]
    private static partial int InitContext(out nint context);

    [LibraryImport(Library, EntryPoint = "krb5_get_default_realm")]
    private static partial int GetDefaultRealm(nint context, out nint realm);

    [LibraryImport(Library, EntryPoint = "krb5_free_default_realm")]
    private static partial void FreeDefaultRealm(nint context, nint realm);

    [LibraryImport(Library, EntryPoint = "krb5_free_context")]
    private static partial void FreeContext(nint context);
}
