using System.Collections;
using System.Reflection;
using RaftLog.Protocol;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>Extracts error codes from any response.</summary>
internal static class ResponseInspector
{
    /// <summary>The distinct errors anywhere in the response; empty if there are none.</summary>
    internal static string ErrorsIn(object response) =>
        string.Join(' ', CodesIn(response).Where(static code => code != ErrorCode.None).Distinct().Order());

    /// <summary>All error codes in the value, in order.</summary>
    internal static IEnumerable<ErrorCode> CodesIn(object? value) =>
        value switch
        {
            ErrorCode code => [code],
            null or string => [],
            IEnumerable rows => rows.Cast<object?>().SelectMany(CodesIn),
            _ when value.GetType().Assembly == typeof(IWireMessage).Assembly && value.GetType().IsClass => value
                .GetType()
                .GetProperties(BindingFlags.Public | BindingFlags.Instance)
                .SelectMany(property => CodesIn(property.GetValue(value))),
            _ => [],
        };
}
