# The image of Cairn. Build it in the unpacked archive, or in server/cli/target/cairn after a build from source:
#
#   docker build -f deploy/Dockerfile -t cairn .
ARG BASE=debian:13-slim

FROM ${BASE} AS application
RUN apt-get update && apt-get install -y --no-install-recommends zip unzip
COPY . /opt/cairn
# An AOT cache belongs to the Java that made it. Other architectures keep all native libraries.
RUN cd /opt/cairn/lib && rm -rf cds \
 && case $(dpkg --print-architecture) in amd64) sh trim-natives x86_64 ;; arm64) sh trim-natives aarch64 ;; esac \
 && chmod -R a+rX /opt/cairn

FROM ${BASE}
# Java's package needs the folder of manual pages, which slim images lack.
RUN mkdir -p /usr/share/man/man1 \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openjdk-25-jre-headless tini \
 && apt-get clean && rm -rf /var/lib/apt/lists/* \
 && groupadd --gid 10001 cairn \
 && useradd --uid 10001 --gid cairn --home-dir /var/lib/cairn --shell /usr/sbin/nologin cairn \
 && install -d -o cairn -g cairn /var/lib/cairn

COPY --from=application /opt/cairn /opt/cairn
RUN ln -s /opt/cairn/bin/cairn /usr/local/bin/cairn && CAIRN_CDS=wait cairn version

# The node refuses this address unless it has TLS and users, or CAIRN_INSECURE=true.
ENV CAIRN_DEFAULT_DATA_DIR=/var/lib/cairn/data CAIRN_LISTEN=0.0.0.0:7400 CAIRN_METRICS_LISTEN=0.0.0.0:7480 LANG=C.UTF-8
USER 10001:10001
WORKDIR /var/lib/cairn
VOLUME /var/lib/cairn
EXPOSE 7400 7401 7402 7480
# A node with a hung disk kills itself, which process 1 cannot do.
ENTRYPOINT ["tini", "--", "cairn"]
CMD ["start"]
