using Microsoft.Win32.SafeHandles;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>A name of the GSS-API. Thread-safe.</summary>
internal sealed class GssName() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    protected override bool ReleaseHandle() => Gss.ReleaseName(out _, ref handle) == Gss.Complete;
}
