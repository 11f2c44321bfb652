using RaftLog.Server.Security;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Configuration;

/// <summary>Validates each listener's <c>tls</c> section, including the files that it names.</summary>
internal static class ListenerTlsChecks
{
    internal static void Add(BrokerOptions options, ConfigErrors errors)
    {
        for (var i = 0; i < options.Listeners.Count; i++)
        {
            var listener = options.Listeners[i];
            var (security, section) = ($"listeners.{i}.security", ListenerTls.SectionOf(i));
            if (!errors.IsValid(security))
                continue;
            if (!listener.Security.IsEncrypted())
            {
                var encrypted =
                    listener.Security == ListenerSecurity.SaslPlaintext
                        ? ListenerSecurity.SaslTls
                        : ListenerSecurity.Tls;
                if (IsSet(listener.Tls))
                    errors.Add(
                        section,
                        $"has no effect while {security} is {Word(listener.Security)}; set that to {Word(encrypted)}, or remove this key"
                    );
            }
            else if (listener.Tls.Certificate is null)
            {
                var isWritten = errors.ExactOriginOf(section) is not null;
                if (errors.IsValid($"{section}.certificate"))
                    errors.Add(
                        errors.OriginOf(isWritten ? section : security),
                        $"{section}.certificate",
                        $"is required because {security} is {Word(listener.Security)}"
                    );
            }
            else
            {
                AddFileErrors(listener.Tls, section, errors);
            }
        }
    }

    /// <summary>Checks a section that has a certificate.</summary>
    internal static void AddFileErrors(ListenerTlsOptions tls, string section, ConfigErrors errors)
    {
        if (
            errors.IsValid($"{section}.clientAuth")
            && ValidateClientAuth(tls, section, errors)
            && ListenerTls.ProblemWith(tls, section) is { } problem
        )
            errors.Add(problem.Key, problem.Problem);
    }

    private static bool ValidateClientAuth(ListenerTlsOptions tls, string section, ConfigErrors errors)
    {
        var isClientAuthEnabled = tls.ClientAuth != TlsClientAuth.None;
        if (isClientAuthEnabled && tls.Ca is null)
        {
            if (errors.IsValid($"{section}.ca"))
                errors.Add(
                    errors.OriginOf($"{section}.clientAuth"),
                    $"{section}.ca",
                    $"is required because {section}.clientAuth is set"
                );
            return false;
        }

        ReadOnlySpan<(string, bool)> keys =
        [
            ("ca", tls.Ca is not null),
            ("revoked", tls.Revoked is not null),
            ("principalRules", tls.PrincipalRules is not null),
            ("principalFrom", tls.PrincipalFrom != TlsPrincipalSource.Subject),
        ];
        foreach (var (name, isSet) in keys)
        {
            if (isClientAuthEnabled || !isSet)
                continue;
            errors.Add(
                $"{section}.{name}",
                $"has no effect while {section}.clientAuth is none; set that to request or require, or remove this key"
            );
            return false;
        }

        try
        {
            PrincipalRules.Parse(tls.PrincipalRules);
            return true;
        }
        catch (FormatException e)
        {
            errors.Add($"{section}.principalRules", e.Message);
            return false;
        }
    }

    internal static bool IsSet(ListenerTlsOptions tls) =>
        tls.ClientAuth != TlsClientAuth.None
        || tls.PrincipalFrom != TlsPrincipalSource.Subject
        || tls.MinVersion != TlsVersion.Tls12
        || new[] { tls.Certificate, tls.Key, tls.PasswordFile, tls.Ca, tls.Revoked, tls.PrincipalRules }.Any(
            static value => value is not null
        );

    private static string Word(ListenerSecurity security) => ListenerKeys.Security.Format(security);
}
