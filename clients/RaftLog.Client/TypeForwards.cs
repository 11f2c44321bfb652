using System.Runtime.CompilerServices;
using RaftLog.Client;

// Keeps binary compatibility with programs compiled against these types in this assembly.
#pragma warning disable RS0016 // The public API files of RaftLog.Client.Core list their members.
[assembly: TypeForwardedTo(typeof(CertificateStoreOptions))]
[assembly: TypeForwardedTo(typeof(OidcOptions))]
[assembly: TypeForwardedTo(typeof(RaftLogClientOptions))]
[assembly: TypeForwardedTo(typeof(RaftLogException))]
[assembly: TypeForwardedTo(typeof(SaslMechanism))]
[assembly: TypeForwardedTo(typeof(SaslOptions))]
[assembly: TypeForwardedTo(typeof(TlsOptions))]
