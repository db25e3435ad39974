# The image of one member. Build its two programs on Linux, and then the image:
#
#   cargo install --locked --root target/image {host}
#   cargo install --locked --root target/image --path .
#   docker build --tag {image} .

# Its C library must be at least as new as the one that you build with.
ARG BASE=debian:stable-slim
FROM $BASE

COPY target/image/bin/ /usr/local/bin/

# A new volume gets this mode, so any user can create its private directory there.
RUN mkdir -m 1777 /data
VOLUME /data
ENV MAELSTROM_HOST_DATA=/data/node MAELSTROM_HTTP=:8080 MAELSTROM_METRICS=:9400
USER 65534:65534

# Mount the member's folder at /folder. Keys never belong in an image.
ENTRYPOINT ["maelstrom-host"]
CMD ["run", "/folder", "/usr/local/bin/{name}"]
