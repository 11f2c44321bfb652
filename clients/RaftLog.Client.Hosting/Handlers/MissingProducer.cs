using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Builds the error for a handler that needs an unregistered producer. The error from the dependency injection
/// container does not mention the missing AddProducer call.
/// </summary>
internal static class MissingProducer
{
    /// <summary>
    /// Returns a message that names the missing registration call, or null if no producer is missing.
    /// </summary>
    internal static string? Of(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] Type handler,
        IServiceProvider services
    )
    {
        if (services.GetService<IServiceProviderIsKeyedService>() is not { } known)
            return null;
        foreach (var parameter in handler.GetConstructors().SelectMany(static c => c.GetParameters()))
        {
            var type = parameter.ParameterType;
            var definition = type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : null;
            if (definition != typeof(Producer<,>) && definition != typeof(IRaftLogProducer<,>))
                continue;
            var cluster = parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;
            if (known.IsKeyedService(type, cluster))
                continue;
            var types = string.Join(", ", type.GenericTypeArguments.Select(static t => t.Name));
            return $"{handler.Name} requires a Producer<{types}>, but none is registered. Call AddRaftLog({(cluster is null ? "" : $"\"{cluster}\", ")}…).AddProducer<{types}>().";
        }

        return null;
    }
}
