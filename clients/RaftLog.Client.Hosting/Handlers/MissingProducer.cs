using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Explains why a handler cannot be made that asks for a producer. The container names the type, and not the call that adds it.</summary>
internal static class MissingProducer
{
    /// <summary>Which call is missing; null when it is none for a producer.</summary>
    internal static string? Of([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] Type handler, IServiceProvider services)
    {
        if (services.GetService<IServiceProviderIsKeyedService>() is not { } known) return null;
        foreach (var parameter in handler.GetConstructors().SelectMany(static c => c.GetParameters()))
        {
            var type = parameter.ParameterType;
            var definition = type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : null;
            if (definition != typeof(Producer<,>) && definition != typeof(IRaftLogProducer<,>)) continue;
            var cluster = parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;
            if (known.IsKeyedService(type, cluster)) continue;
            var types = string.Join(", ", type.GenericTypeArguments.Select(static t => t.Name));
            return $"{handler.Name} asks for a Producer<{types}>, and there is none. Call AddRaftLog({(cluster is null ? "" : $"\"{cluster}\", ")}…).AddProducer<{types}>().";
        }

        return null;
    }
}
